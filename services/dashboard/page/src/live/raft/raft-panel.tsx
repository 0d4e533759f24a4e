import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { clockText, durationText } from '../../model/format.js';
import {
  type Ballot,
  quorumText,
  type RaftHistory,
  type RaftMoment,
  roleText,
} from '../../model/raft-history.js';
import { link } from '../../router.js';
import { Notice } from '../../ui/notice.js';
import { nextMessage } from '../next-message.js';
import type { EarlierElections } from './earlier-elections.js';
import { ElectionTimer } from './election-timer.js';
import { RaftLogs } from './raft-logs.js';
import { shortName } from './short-name.js';
import { Votes } from './votes.js';

interface RaftPanelProps {
  readonly history: RaftHistory;
  /** The end of the time line: the current time, or the end of a recording. */
  readonly nowMs: number;
  readonly title?: string;
  /** Set if a recording has its own time slider. */
  readonly atMs?: number;
  /** Absent in a recording. */
  readonly earlier?: EarlierElections;
}

/** Shows the members, logs and time line of a live or recorded history. */
export function RaftPanel({ history, nowMs, title, atMs, earlier }: RaftPanelProps) {
  const chosen = useSignal<number | undefined>(undefined);
  const span = history.span();
  if (span === undefined)
    return (
      <>
        {title === undefined ? null : <Head title={title} moments={[]} />}
        <Notice title="No etcd member has responded yet">
          The dashboard polls each member five times a second.
        </Notice>
      </>
    );
  const endMs = Math.max(span.toMs, nowMs);
  const momentMs = atMs ?? chosen.value ?? endMs;
  const moments = history.at(momentMs);
  const isLive = (atMs ?? chosen.value) === undefined;
  return (
    <div class="raft">
      {title === undefined ? null : (
        <Head title={title} moments={moments} momentMs={momentMs} chosen={chosen} />
      )}
      {atMs === undefined ? (
        <TimeLine history={history} fromMs={span.fromMs} endMs={endMs} chosen={chosen} />
      ) : null}
      <div class="raft-members">
        {moments.map((moment) => (
          <Member
            key={moment.name}
            moment={moment}
            ballots={moment.status ? history.ballotsFor(moment.status, momentMs) : []}
          >
            <ElectionTimer history={history} name={moment.name} momentMs={momentMs} isLive={isLive} />
            {isLive ? <MessageMark name={moment.name} /> : null}
          </Member>
        ))}
      </div>
      <RaftLogs moments={moments} />
      <Events
        history={history}
        earlier={earlier}
        momentMs={momentMs}
        choose={atMs === undefined ? (ms) => (chosen.value = ms) : undefined}
      />
    </div>
  );
}

function Head(props: {
  readonly title: string;
  readonly moments: readonly RaftMoment[];
  readonly momentMs?: number;
  readonly chosen?: Choice;
}) {
  const { title, moments, momentMs, chosen } = props;
  const terms = moments.flatMap(({ status }) => (status === undefined ? [] : [status.term]));
  const term = Math.max(0, ...terms);
  const leader = moments.find(({ status }) => status?.role === 'leader' && status.term === term)?.name;
  return (
    <header class="view-head">
      <h1>{title}</h1>
      {moments.length === 0 ? null : (
        <>
          <span class="badge number">term {term}</span>
          <span class={`badge ${leader === undefined ? 'badge-bad' : 'badge-accent'}`} aria-live="polite">
            {leader === undefined ? 'no leader' : `leader: ${leader}`}
          </span>
          <span class="badge number">{quorumText(moments)}</span>
          <span class="spacer" />
          {momentMs === undefined || chosen === undefined ? null : (
            <>
              <span class="number">{clockText(momentMs)}</span>
              <button
                type="button"
                class={`button button-small ${chosen.value === undefined ? 'button-primary' : ''}`}
                aria-pressed={chosen.value === undefined}
                onClick={() => (chosen.value = undefined)}
              >
                {chosen.value === undefined ? 'Live' : 'Go to live'}
              </button>
            </>
          )}
        </>
      )}
    </header>
  );
}

function Member(props: {
  readonly moment: RaftMoment;
  readonly ballots: readonly Ballot[];
  readonly children: ComponentChildren;
}) {
  const { name, status } = props.moment;
  const role = status?.role ?? 'gone';
  return (
    <section class={`card raft-member raft-${role}`} aria-label={name}>
      <div class="raft-member-head">
        <h2>{name}</h2>
        <span class="badge raft-role">{status === undefined ? 'no response' : roleText(role)}</span>
      </div>
      <dl class="raft-facts">
        <Fact label="Term" value={status?.term} />
        <Fact
          label="Vote"
          value={status === undefined ? undefined : status.vote === '' ? '–' : shortName(status.vote)}
        />
        <Fact label="Last" value={status?.lastIndex} />
        <Fact label="Commit" value={status?.commitIndex} />
        <Fact label="Applied" value={status?.appliedIndex} />
      </dl>
      {props.ballots.length === 0 ? null : (
        <p class="raft-note muted">
          <Votes ballots={props.ballots} />
        </p>
      )}
      {props.children}
      {role === 'learner' ? (
        <p class="muted raft-note">A learner replicates the log but does not vote.</p>
      ) : null}
      {status?.followers === undefined || status.followers.length === 0 ? null : (
        <table class="raft-followers">
          <caption class="visually-hidden">Followers as {name} sees them</caption>
          <thead>
            <tr>
              <th scope="col">Follower</th>
              <th scope="col">Match</th>
              <th scope="col">Next</th>
              <th scope="col">State</th>
            </tr>
          </thead>
          <tbody>
            {status.followers.map((follower) => (
              <tr key={follower.name}>
                <td>{shortName(follower.name)}</td>
                <td class="number">{follower.match}</td>
                <td class="number">{follower.next}</td>
                <td>
                  {follower.state}
                  {follower.inflight > 0 ? <span class="muted"> · {follower.inflight} in flight</span> : null}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

/** Marks the sender and the receiver of a paused cluster's next message. */
function MessageMark({ name }: { readonly name: string }) {
  const { from, to, kind } = nextMessage.value ?? {};
  if (name === from)
    return (
      <p class="raft-message">
        {kind} → {to}
      </p>
    );
  return name === to ? <p class="raft-message raft-message-awaited">{kind} incoming</p> : null;
}

function Fact({ label, value }: { readonly label: string; readonly value: string | number | undefined }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd class="number">{value ?? '–'}</dd>
    </div>
  );
}

interface Choice {
  value: number | undefined;
}

/** Shows the role of each member over time, with a slider. */
function TimeLine(props: {
  readonly history: RaftHistory;
  readonly fromMs: number;
  readonly endMs: number;
  readonly chosen: Choice;
}) {
  const { history, fromMs, endMs, chosen } = props;
  const length = Math.max(1, endMs - fromMs);
  const momentMs = chosen.value ?? endMs;
  const percent = (ms: number) => `${(100 * (ms - fromMs)) / length}%`;
  const step = (direction: 1 | -1) => {
    chosen.value = history.step(momentMs, direction) ?? momentMs;
  };
  return (
    <section class="card time" aria-label="Time">
      <div class="time-bands" aria-hidden="true">
        {history.names.map((name) => (
          <div class="time-band" key={name}>
            <span class="time-name">{shortName(name)}</span>
            <div class="time-track">
              {history.roles(name, endMs).map((span) => (
                <span
                  key={span.fromMs}
                  class={`time-span time-${span.role}`}
                  title={`${roleText(span.role)}, term ${span.term}`}
                  style={{
                    left: percent(span.fromMs),
                    width: `${(100 * (span.toMs - span.fromMs)) / length}%`,
                  }}
                />
              ))}
              <span class="time-cursor" style={{ left: percent(momentMs) }} />
            </div>
          </div>
        ))}
      </div>
      <div class="time-tools">
        <span class="time-steps">
          <button type="button" class="step" onClick={() => step(-1)} aria-label="Previous change">
            ‹
          </button>
          <button type="button" class="step" onClick={() => step(1)} aria-label="Next change">
            ›
          </button>
        </span>
        <input
          type="range"
          class="time-slider"
          aria-label="Moment"
          aria-valuetext={clockText(momentMs)}
          min={fromMs}
          max={endMs}
          step="any"
          value={momentMs}
          onInput={(event) => (chosen.value = Number(event.currentTarget.value))}
        />
      </div>
    </section>
  );
}

function Events(props: {
  readonly earlier: EarlierElections | undefined;
  readonly history: RaftHistory;
  readonly momentMs: number;
  readonly choose: ((ms: number) => void) | undefined;
}) {
  const { history, momentMs, choose } = props;
  const shown = history.events.toReversed();
  const { elections = [], error = '' } = props.earlier ?? {};
  const before = elections.filter(({ atMs }) => atMs < (history.span()?.fromMs ?? 0));
  return (
    <section class="card raft-events" aria-label="What happened">
      <div class="card-head">
        <h2>Elections and outages</h2>
      </div>
      {error === '' ? null : <p class="card-body muted">Earlier elections could not be loaded: {error}</p>}
      {shown.length + before.length === 0 ? (
        <p class="card-body muted">None so far. Kill the leader to start an election.</p>
      ) : (
        <ul>
          {shown.map(({ atMs, member, text, tone }) => (
            <li key={`${atMs} ${member} ${text}`} class={atMs > momentMs ? 'raft-future' : ''}>
              <button type="button" disabled={choose === undefined} onClick={() => choose?.(atMs)}>
                <span class="number muted">{clockText(atMs)}</span>
                <span class={`dot raft-event-${tone}`} aria-hidden="true" />
                <span>
                  <strong>{shortName(member)}</strong> {text}
                </span>
                <span class="muted number raft-ago">
                  {atMs > momentMs ? '' : `${durationText(momentMs - atMs)} ago`}
                </span>
              </button>
            </li>
          ))}
          {before.map(({ atMs, member, term, incident }) => (
            <li key={`${incident} ${term}`}>
              <a href={link('/incidents', String(incident))}>
                <span class="number muted">{clockText(atMs)}</span>
                <span class="dot raft-event-leader" aria-hidden="true" />
                <span>
                  <strong>{shortName(member)}</strong> was elected in term {term}
                </span>
                <span class="raft-ago">Incident {incident}</span>
              </a>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
