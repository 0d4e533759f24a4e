/** Finds the requests that waited in the accept queue of a new pod, which listened before it could serve. */
import type { Period } from '../contract.js';
import type { WorkloadRecord } from '../evidence/contract.js';
import type { Attempt, Row } from './model.js';
import { isSoleSuspect } from './paths.js';
import { durationOf, isSlow, timestampToleranceMs } from './row.js';
import { wasMachineBusy } from './rules/overload.js';
import { findErrorBurst, findStarts, type Start } from './starts.js';
import { isUnresponsive, podsOf } from './timeline.js';
import { keepsData } from './workload-settings.js';

/** The least time over which the requests of a queue have arrived. */
const arrivalsMsMin = 500;
const queueLengthMin = 3;
/** Requests that end within this time complete together. */
const releaseMsMax = 300;

export interface StartQueue extends Start {
  /** The requests that were still waiting when the pod began to serve. */
  readonly released: readonly Attempt[];
  readonly releasedAtMs: number;
  readonly timeouts: readonly Attempt[];
}

/** The replicas of a store are left out, because they also hold requests back during an election. */
export function findStartQueues(row: Row, workload: WorkloadRecord): StartQueue[] {
  if (keepsData(row, workload)) return [];
  return findStarts(row, workload).flatMap((start) => {
    const errors = findErrorBurst(row, start.readyAtMs).filter(
      (error) => isSlow(error) && isSoleSuspect(row, error, workload),
    );
    const released = findRelease(row, { fromMs: start.readyAtMs, toMs: errors.at(-1)?.toMs ?? 0 });
    if (released === undefined) return [];
    const releasedAtMs = Math.min(...released.map(({ toMs }) => toMs));
    const wait = { fromMs: Math.min(...released.map(({ fromMs }) => fromMs)), toMs: releasedAtMs };
    // A frozen pod that thaws releases a queue too.
    const isThaw = podsOf(row, workload).some((pod) => isUnresponsive(row, pod, wait.fromMs));
    if (isThaw || mayBeMachinePause(row, wait)) return [];
    const timeouts = errors.filter(({ fromMs }) => fromMs < releasedAtMs);
    return timeouts.length === 0 ? [] : { ...start, released, releasedAtMs, timeouts };
  });
}

/** The first successes that began at different times in the period, and completed together. */
function findRelease({ attempts }: Row, period: Period): Attempt[] | undefined {
  const delayed = attempts.filter(
    (attempt) =>
      attempt.result === 'ok' &&
      attempt.fromMs >= period.fromMs &&
      attempt.fromMs <= period.toMs &&
      durationOf(attempt) > releaseMsMax,
  );
  for (const first of delayed) {
    const group = delayed.filter(({ toMs }) => Math.abs(toMs - first.toMs) <= releaseMsMax / 2);
    const arrivalsMs = (group.at(-1) ?? first).fromMs - first.fromMs;
    if (group.length >= queueLengthMin && arrivalsMs >= arrivalsMsMin) return group;
  }
  return undefined;
}

/** A busy machine holds all requests back, whereas the other replicas keep serving during a start. */
function mayBeMachinePause(row: Row, wait: Period): boolean {
  const isServed = ({ result, fromMs, toMs }: Attempt): boolean =>
    result === 'ok' && fromMs > wait.fromMs && toMs < wait.toMs - timestampToleranceMs;
  return wasMachineBusy(row, wait) && !row.attempts.some(isServed);
}
