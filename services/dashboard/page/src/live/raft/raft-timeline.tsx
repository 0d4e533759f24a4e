import { clockText } from '../../model/format.js';
import { type RaftEntry, withEntryTimes } from '../../model/raft-entries.js';
import { type RaftHistory, roleText } from '../../model/raft-history.js';
import { computeTicks } from '../../model/trace-axis.js';
import { shortName } from './short-name.js';

const roleLabels = {
  leader: 'leader',
  follower: 'follower',
  candidate: '(pre-)candidate',
  learner: 'learner',
  gone: 'no response',
  unobserved: 'not observed',
};

/** The time selected with the slider, or undefined to follow the current time. */
export interface SelectedTime {
  value: number | undefined;
}

/** Shows the Raft role of each etcd member over time, with a slider. */
export function RaftTimeline(props: {
  readonly history: RaftHistory;
  readonly entries: readonly RaftEntry[];
  readonly fromMs: number;
  readonly endMs: number;
  readonly selectedTime: SelectedTime;
}) {
  const { history, entries, fromMs, endMs, selectedTime } = props;
  const durationMs = Math.max(1, endMs - fromMs);
  const cursorTimeMs = selectedTime.value ?? endMs;
  const timeToPercent = (ms: number) => `${(100 * (ms - fromMs)) / durationMs}%`;
  const spansOf = (name: string) =>
    withEntryTimes(
      history.roleSpans(name, endMs),
      entries.filter(({ member }) => member === name),
    );
  const stepToChange = (direction: 1 | -1) => {
    selectedTime.value = history.adjacentChangeMs(cursorTimeMs, direction) ?? cursorTimeMs;
  };
  return (
    <section class="card time" aria-label="Time">
      <ul class="raft-legend time-legend" aria-label="Roles">
        {Object.entries(roleLabels).map(([role, text]) => (
          <li key={role}>
            <span class={`time-key time-${role}`} />
            {text}
          </li>
        ))}
      </ul>
      <div class="time-bands" aria-hidden="true">
        {history.memberNames.map((name) => (
          <div class="time-band" key={name}>
            <span class="time-name">{shortName(name)}</span>
            <div class="time-track">
              {spansOf(name).map((span, index) => (
                <span
                  key={index}
                  class={`time-span time-${span.role}`}
                  title={`${roleText(span.role)}${span.term === 0 ? '' : `, term ${span.term}`}`}
                  style={{
                    left: timeToPercent(span.fromMs),
                    width: `${(100 * (span.toMs - span.fromMs)) / durationMs}%`,
                  }}
                />
              ))}
              <span class="time-cursor" style={{ left: timeToPercent(cursorTimeMs) }} />
            </div>
          </div>
        ))}
      </div>
      <div class="time-axis muted number" aria-hidden="true">
        {computeTicks(durationMs).map(({ atMs, text }) => (
          <span key={atMs} style={{ right: timeToPercent(fromMs + atMs) }}>
            {atMs === 0 ? 'now' : `${text} ago`}
          </span>
        ))}
      </div>
      <div class="time-tools">
        <span class="time-steps">
          <button type="button" class="step" onClick={() => stepToChange(-1)} aria-label="Previous change">
            ‹
          </button>
          <button type="button" class="step" onClick={() => stepToChange(1)} aria-label="Next change">
            ›
          </button>
        </span>
        <input
          type="range"
          class="time-slider"
          aria-label="Moment"
          aria-valuetext={clockText(cursorTimeMs)}
          min={fromMs}
          max={endMs}
          step="any"
          value={cursorTimeMs}
          onInput={(event) => (selectedTime.value = Number(event.currentTarget.value))}
        />
      </div>
    </section>
  );
}
