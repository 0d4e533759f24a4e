import type { Job, Pod } from '@kubelab/api';
import { readyConditionOf } from '../../pods.js';
import { indexFailureCountAnnotation, indexIgnoredCountAnnotation } from './job-indexes.js';
import { isSucceeded, matchFailurePolicy } from './job-policy.js';

/**
 * The delay after the first failure, the second, and so on. The last delay applies to all further failures.
 */
const delaysMs = [10, 20, 40, 80, 160, 320, 600].map((seconds) => seconds * 1000);
const delayMsAfter = (failureCount: number): number =>
  delaysMs[Math.min(failureCount, delaysMs.length) - 1] ?? 0;

/** Returns when the pod's last container exited, or else when it became unready, or else was deleted. */
function finishTimeMsOf(pod: Pod): number {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const exitTimesMs = [...containerStatuses, ...initContainerStatuses].map(({ state }) =>
    Date.parse(state?.terminated?.finishedAt ?? ''),
  );
  const readiness = readyConditionOf(pod);
  const { deletionTimestamp = '', deletionGracePeriodSeconds = 0, creationTimestamp = '' } = pod.metadata;
  const candidateTimesMs = [
    Math.max(...exitTimesMs),
    readiness?.status === 'False' ? Date.parse(readiness.lastTransitionTime ?? '') : Number.NaN,
    Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000,
  ];
  return candidateTimesMs.find(Number.isFinite) ?? Date.parse(creationTimestamp);
}

/**
 * Tracks a Job's pod failures since its last success, to delay replacement pods exponentially. As in
 * Kubernetes, this state is lost when the leader changes.
 */
export class Backoff {
  /**
   * Failure times, keyed by pod UID because a pod can be reported repeatedly until its finalizer is removed.
   */
  readonly #failureTimesMs = new Map<string | undefined, number>();

  recordFinished(finishedPods: readonly Pod[]): void {
    for (const pod of [...finishedPods].sort((a, b) => finishTimeMsOf(a) - finishTimeMsOf(b))) {
      if (isSucceeded(pod)) this.#failureTimesMs.clear();
      else this.#failureTimesMs.set(pod.metadata.uid, finishTimeMsOf(pod));
      const [oldestUid] = this.#failureTimesMs.keys();
      if (this.#failureTimesMs.size > delaysMs.length) this.#failureTimesMs.delete(oldestUid);
    }
  }

  /** No pod is created before this time. */
  get endsAtMs(): number {
    return Math.max(0, ...this.#failureTimesMs.values()) + delayMsAfter(this.#failureTimesMs.size);
  }
}

/**
 * Reads from a pod's annotations how often its index has failed before. The annotations exist only with
 * backoffLimitPerIndex.
 */
export function readFailureCounts({ metadata }: Pod): { counted: number; ignored: number; total: number } {
  const [counted = 0, ignored = 0] = [indexFailureCountAnnotation, indexIgnoredCountAnnotation].map((key) =>
    Math.max(0, Number(metadata.annotations?.[key]) || 0),
  );
  return { counted, ignored, total: counted + ignored };
}

/** Returns the earliest time at which a failed pod may be replaced, in a Job with backoffLimitPerIndex. */
export function indexBackoffEndMs(failedPod: Pod | undefined): number {
  return failedPod === undefined
    ? 0
    : finishTimeMsOf(failedPod) + delayMsAfter(readFailureCounts(failedPod).total + 1);
}

/**
 * Returns the failure count annotations for the first pod of an index, or for the successor of a failed one.
 */
export function failureAnnotations(job: Job, failedPod: Pod | undefined): Record<string, string> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  if (failedPod === undefined) return { [indexFailureCountAnnotation]: '0' };
  let { counted, ignored } = readFailureCounts(failedPod);
  if (matchFailurePolicy(job, failedPod).action === 'Ignore') ignored += 1;
  else counted += 1;
  return {
    [indexFailureCountAnnotation]: String(counted),
    ...(ignored === 0 ? {} : { [indexIgnoredCountAnnotation]: String(ignored) }),
  };
}
