/** Finds the pods that started during a row, and the errors that followed. */
import type { Period } from '../contract.js';
import type { PodRecord, WorkloadRecord } from '../evidence/contract.js';
import type { Attempt, Row } from './model.js';
import { endpointPropagationMs, podsOf } from './timeline.js';

/** One run of a pod's containers, which ends when they restart. */
export interface Start {
  readonly workload: WorkloadRecord;
  readonly pod: PodRecord;
  readonly run: Period;
  readonly readyAtMs: number;
}

/** The runs that first became ready after the first fault. */
export function findStarts(row: Row, workload: WorkloadRecord): Start[] {
  return podsOf(row, workload).flatMap((pod) => {
    const restartsOf = (index: number): number | undefined =>
      pod.changes[index]?.containers.reduce((sum, { restarts }) => sum + restarts, 0);
    const firstChanges = pod.changes.filter((_, index) => restartsOf(index) !== restartsOf(index - 1));
    return firstChanges.flatMap(({ timeMs: fromMs }, index) => {
      const toMs = firstChanges[index + 1]?.timeMs ?? row.result.toMs;
      const ready = pod.changes.find(({ timeMs, isReady }) => isReady && timeMs >= fromMs && timeMs < toMs);
      return ready && ready.timeMs > row.startMs
        ? { workload, pod, run: { fromMs, toMs }, readyAtMs: ready.timeMs }
        : [];
    });
  });
}

/** Returns the uninterrupted series of errors that follows `startMs`. */
export function findErrorBurst({ symptoms }: Row, startMs: number): Attempt[] {
  const errorBurst: Attempt[] = [];
  // Allows 200 ms, because the test observes a pod's readiness slightly late.
  for (const symptom of symptoms.filter(({ fromMs }) => fromMs >= startMs - 200)) {
    if (symptom.fromMs > (errorBurst.at(-1)?.toMs ?? startMs) + endpointPropagationMs) break;
    errorBurst.push(symptom);
  }
  return errorBurst;
}
