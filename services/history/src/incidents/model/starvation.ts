// Decides which components stopped responding only because they had to wait for a CPU.

import { createEvent, type Event, is, sortByTime } from './events.js';
import type { Evidence } from './evidence.js';
import { actionsIn, type Disturbance, type Failure, failuresIn } from './failures.js';
import { Multimap } from './multimap.js';
import { covers, mergeSpans, overlap, type Span, widenSpan } from './spans.js';
import { detectionMs, lateReportMs, reactionMs, simultaneousMs, timingErrorMs } from './tolerances.js';

/** A component reports its CPU limit at least this often while the limit throttles it. */
export const throttlingGapMs = detectionMs + lateReportMs;

/** Whether the component was only slowed by its CPU limit. */
export const isThrottled = ({ onset }: Disturbance): boolean => onset.starvedBy?.cpuLimit !== undefined;

export function cpuShortagesIn(events: readonly Event[]): Disturbance[] {
  return events
    .filter((event) => is(event, 'machine.overloaded'))
    .map((onset) => ({ onset, fromMs: onset.timeMs, toMs: onset.untilMs ?? onset.timeMs }));
}

/** Whether history-0 has all of Docker's events from the time in which the event can have happened. */
export function isInDockerRecord({ earliestMs, timeMs }: Event, { dockerCoverage = [] }: Evidence): boolean {
  return dockerCoverage.some((span) => covers(span, Math.min(earliestMs, timeMs)) && covers(span, timeMs));
}

/**
 * A component that a CPU limit has kept from running for seconds did not respond, even if no ping has timed
 * out. Adds such silences.
 */
export function addThrottledSilences(events: readonly Event[]): readonly Event[] {
  const lasts = ({ fromMs, toMs }: Span, lengthMs: number) => toMs - fromMs >= lengthMs;
  const limited = cpuShortagesIn(events).filter(({ onset }) => onset.cpuLimit !== undefined);
  const byLimit = Multimap.of(limited, ({ onset }) => [onset.cpuLimit]);
  const waits = [...byLimit].flatMap(([, reports]) =>
    mergeSpans(reports, throttlingGapMs).flatMap((period) => {
      const inPeriod = reports.filter(({ fromMs }) => covers(period, fromMs));
      // The first wait dates the incident.
      return inPeriod.some((wait) => lasts(wait, reactionMs))
        ? inPeriod.filter((wait, index) => index === 0 || lasts(wait, 2 * simultaneousMs))
        : [];
    }),
  );
  if (waits.length === 0) return events;
  const failures = failuresIn(events);
  const silences = waits
    .filter(
      (wait) =>
        !failures.some(
          (failure) =>
            failure.component === wait.onset.instance && overlap(widenSpan(failure, reactionMs), wait),
        ),
    )
    .flatMap(({ onset, fromMs, toMs }) => {
      const { instance, arrival } = onset;
      const fields = { instance, subject: `component/${instance}`, inferred: true } as const;
      return [
        {
          ...createEvent({ ...fields, kind: 'component.silent', timeMs: fromMs + 1 }, arrival),
          starvedBy: onset,
        },
        createEvent({ ...fields, kind: 'component.answering', timeMs: toMs }, arrival),
      ];
    });
  return sortByTime([...events, ...silences]);
}

/** Sets `starvedBy` on each silence that a measured CPU shortage explains. */
export function markStarvation(events: readonly Event[], evidence: Evidence): readonly Event[] {
  const shortages = cpuShortagesIn(events).filter(({ onset }) => onset.cpuLimit === undefined);
  if (shortages.length === 0) return events;
  const actions = actionsIn(events);
  const hasOtherCause = ({ name, timeMs, causes, dockerAction, containerState }: Event) =>
    dockerAction !== undefined ||
    containerState === 'disconnected' ||
    causes.some(({ subject }) => subject === 'cluster/all') ||
    actions.some(
      (action) => action.targets.includes(name) && covers(widenSpan(action, timingErrorMs), timeMs),
    );
  const causes = new Map(
    failuresIn(events)
      .filter(({ mode, sightings }) => mode === 'unresponsive' && !sightings.some(hasOtherCause))
      .flatMap((failure) => {
        const shortage = findShortage(failure, shortages, evidence);
        return shortage === undefined
          ? []
          : failure.sightings.map((event) => [event, shortage.onset] as const);
      }),
  );
  return events.map((event) => (causes.has(event) ? { ...event, starvedBy: causes.get(event) } : event));
}

function findShortage(
  failure: Failure,
  shortages: readonly Disturbance[],
  evidence: Evidence,
): Disturbance | undefined {
  const { onset, sightings, component, end } = failure;
  // A process that reports a pause has neither run nor waited for a CPU.
  const hasPaused = sightings.some(({ untilMs }) => untilMs !== undefined);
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
