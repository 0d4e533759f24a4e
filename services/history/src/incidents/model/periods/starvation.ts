// Decides which components stopped responding only because they had to wait for a CPU.

import { createEvent, type Event, is } from '../events.js';
import type { Evidence } from '../evidence.js';
import { type Disturbance, type Failure, failuresIn } from '../failures.js';
import { Multimap } from '../multimap.js';
import { covers, mergeSpans, overlap, type Span, widenSpan } from '../spans.js';
import { detectionMs, lateReportMs, reactionMs, simultaneousMs, timingErrorMs } from '../tolerances.js';
import { type ComponentEvidence, type Period, stateOf, timelineOf } from './contract.js';

/** A component reports its CPU limit at least this often while the limit throttles it. */
export const throttlingGapMs = detectionMs + lateReportMs;

export function cpuShortagesIn(events: readonly Event[]): Disturbance[] {
  return events
    .filter((event) => is(event, 'machine.overloaded'))
    .map((onset) => ({ onset, fromMs: onset.timeMs, toMs: onset.untilMs ?? onset.timeMs }));
}

/** Whether history-0 has all of Docker's events from the time in which the event can have happened. */
export function isInDockerRecord(
  { earliestMs, timeMs }: Event,
  { dockerCoverage = [] }: Pick<Evidence, 'dockerCoverage'>,
): boolean {
  return dockerCoverage.some((span) => covers(span, Math.min(earliestMs, timeMs)) && covers(span, timeMs));
}

/** Returns the waits in which a CPU limit kept a component from responding, even if no ping timed out. */
function throttledWaitsIn(shortages: readonly Disturbance[]): Disturbance[] {
  const lasts = ({ fromMs, toMs }: Span, lengthMs: number) => toMs - fromMs >= lengthMs;
  const byLimit = Multimap.of(shortages, ({ onset: { cpuLimit } }) =>
    cpuLimit === undefined ? [] : [cpuLimit],
  );
  return [...byLimit.values()].flatMap((reports) =>
    mergeSpans(reports, throttlingGapMs).flatMap((period) => {
      const inPeriod = reports.filter(({ fromMs }) => covers(period, fromMs));
      // The first wait dates the incident.
      return inPeriod.some((wait) => lasts(wait, reactionMs))
        ? inPeriod.filter((wait, index) => index === 0 || lasts(wait, 2 * simultaneousMs))
        : [];
    }),
  );
}

/** Sets `starvedBy` on each silence that a measured CPU shortage explains, and adds the throttled waits. */
export function withStalls(periods: readonly Period[], evidence: ComponentEvidence): Period[] {
  const { name: instance, steps, shortages } = evidence;
  const failures = failuresIn(timelineOf(periods, steps));
  const fields = { instance, subject: `component/${instance}`, inferred: true } as const;
  const waits = throttledWaitsIn(shortages)
    .filter((wait) => wait.onset.instance === instance)
    .filter((wait) => !failures.some((failure) => overlap(widenSpan(failure, reactionMs), wait)))
    .map(({ onset, fromMs, toMs }) => ({
      ...createEvent({ ...fields, kind: 'component.silent', timeMs: fromMs + 1 }, onset.arrival),
      starvedBy: onset,
      end: createEvent({ ...fields, kind: 'component.answering', timeMs: toMs }, onset.arrival),
    }));
  const withShortage = (period: Period): Period => {
    const failure = failures.find(
      ({ mode, sightings }) => mode === 'unresponsive' && sightings.includes(period),
    );
    return { ...period, starvedBy: failure && findShortage(failure, evidence)?.onset };
  };
  return [...periods.map(withShortage), ...waits];
}

function findShortage(failure: Failure, evidence: ComponentEvidence): Disturbance | undefined {
  const { onset, sightings, component, end } = failure;
  const isTargeted = ({ timeMs }: Event) =>
    evidence.actions.some(
      (action) => action.targets.includes(component) && covers(widenSpan(action, timingErrorMs), timeMs),
    );
  if (sightings.some((event) => event.dockerAction || stateOf(event) === 'cutOff' || isTargeted(event)))
    return undefined;
  const shortages = evidence.shortages.filter((shortage) => shortage.onset.cpuLimit === undefined);
  const hasPaused = sightings.some((event) => stateOf(event) === 'paused');
  // A component misses its pings only if it waits for seconds, so a mild shortage alone is no explanation.
  const longWait = shortages.findLast(
    (shortage) =>
      shortage.onset.instance === component &&
      covers(widenSpan(shortage, simultaneousMs, -timingErrorMs), onset.timeMs),
  );
  if (longWait !== undefined && !hasPaused) return longWait;
  // No other cause is left if it stayed on the network without a pause, or if Docker did nothing to it.
  const isUndisturbed =
    (onset.containerState === 'running' && !hasPaused) || isInDockerRecord(onset, evidence);
  if (!isUndisturbed || end?.kind !== 'component.answering') return undefined;
  const period = { fromMs: onset.timeMs, toMs: Math.min(failure.toMs, onset.timeMs + detectionMs) };
  return shortages.find((shortage) => overlap(widenSpan(shortage, 0, detectionMs), period));
}
