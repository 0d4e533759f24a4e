import { type Job, type JobStatus, type Pod, podKind } from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import { unlessGone } from '../../common/claim.js';
import type { ControllerContext } from '../../controller.js';
import { formatIndexes, indexFailureKey, parseIndexes } from './job-indexes.js';
import { indexOf, isFailed, isIndexed, isSucceeded, judgeFailure } from './job-policy.js';

export const trackingFinalizer = 'batch.kubernetes.io/job-tracking';
/** Limit of uids in status.uncountedTerminatedPods, the same as in Kubernetes. */
const uncountedMax = 500;
/** Limit of concurrent patches that remove the finalizer of ended pods. */
const atOnceMax = 20;

export interface Counted {
  readonly status: JobStatus;
  /** The pods whose finalizer may be removed after this status was written. */
  readonly release: readonly Pod[];
  /** The message of a FailJob rule of the podFailurePolicy that matched. */
  readonly failJob: string | undefined;
  readonly failures: number;
  readonly successes: number;
}

export const isTracked = (pod: Pod): boolean => pod.metadata.finalizers?.includes(trackingFinalizer) === true;

/**
 * The first part of counting each pod exactly once (KEP-2307). The uids of ended pods are added to
 * status.uncountedTerminatedPods, and the status is written. Then their finalizers are removed. Finally, the
 * uids of pods without a finalizer are replaced by an increased number. After a crash at any point, either
 * the finalizer or the uid still exists. Pure.
 */
export function countPods(job: Job, pods: readonly Pod[]): Counted {
  const before = job.status ?? {};
  const uncounted = {
    succeeded: [...(before.uncountedTerminatedPods?.succeeded ?? [])],
    failed: [...(before.uncountedTerminatedPods?.failed ?? [])],
  };
  const tracked = new Map(pods.filter(isTracked).map((pod) => [pod.metadata.uid ?? '', pod]));
  const settled = (uids: string[]) => uids.filter((uid) => !tracked.has(uid));
  let succeeded = (before.succeeded ?? 0) + settled(uncounted.succeeded).length;
  const failed = (before.failed ?? 0) + settled(uncounted.failed).length;
  uncounted.succeeded = uncounted.succeeded.filter((uid) => tracked.has(uid));
  uncounted.failed = uncounted.failed.filter((uid) => tracked.has(uid));
  const end = job.spec?.completions ?? 0;
  const completedIndexes = parseIndexes(before.completedIndexes, end);
  const failedIndexes = parseIndexes(before.failedIndexes, end);
  const release: Pod[] = [];
  const known = new Set([...uncounted.succeeded, ...uncounted.failed]);
  const fresh = { failures: 0, successes: 0 };
  let failJob: string | undefined;
  for (const [uid, pod] of tracked) {
    if (!isSucceeded(pod) && !isFailed(job, pod)) continue;
    if (release.length >= uncountedMax) break;
    release.push(pod);
    if (known.has(uid)) continue;
    const index = indexOf(pod);
    if (isSucceeded(pod)) {
      fresh.successes += 1;
      if (!isIndexed(job.spec)) uncounted.succeeded.push(uid);
      else if (index !== undefined && index < end) completedIndexes.add(index);
      continue;
    }
    const { action, message } = judgeFailure(job, pod);
    if (action === 'FailJob') failJob ??= message;
    if (action === 'Ignore') continue;
    fresh.failures += 1;
    uncounted.failed.push(uid);
    if (job.spec?.backoffLimitPerIndex === undefined || index === undefined || index >= end) continue;
    const limit = job.spec.backoffLimitPerIndex;
    if (action === 'FailIndex' || failureCount(pod) >= limit) failedIndexes.add(index);
  }
  if (isIndexed(job.spec)) {
    succeeded = completedIndexes.size;
    for (const index of completedIndexes) failedIndexes.delete(index);
  }
  return {
    status: statusOf(job, { succeeded, failed, uncounted, completedIndexes, failedIndexes }),
    release,
    failJob,
    ...fresh,
  };
}

export function failureCount(pod: Pod): number {
  return Number(pod.metadata.annotations?.[indexFailureKey] ?? 0);
}

function statusOf(
  job: Job,
  seen: {
    succeeded: number;
    failed: number;
    uncounted: { succeeded: string[]; failed: string[] };
    completedIndexes: ReadonlySet<number>;
    failedIndexes: ReadonlySet<number>;
  },
): JobStatus {
  const { succeeded: _s, failed: _f, completedIndexes: _c, failedIndexes: _i, ...rest } = job.status ?? {};
  const { succeeded, failed } = seen.uncounted;
  return {
    ...rest,
    ...(seen.succeeded === 0 ? {} : { succeeded: seen.succeeded }),
    ...(seen.failed === 0 ? {} : { failed: seen.failed }),
    ...(seen.completedIndexes.size === 0 ? {} : { completedIndexes: formatIndexes(seen.completedIndexes) }),
    ...(job.spec?.backoffLimitPerIndex === undefined
      ? {}
      : { failedIndexes: formatIndexes(seen.failedIndexes) }),
    uncountedTerminatedPods: {
      ...(succeeded.length === 0 ? {} : { succeeded }),
      ...(failed.length === 0 ? {} : { failed }),
    },
  };
}

/** The second part: removes the finalizers of pods that the written status contains. */
export async function releasePods(
  context: ControllerContext,
  pods: readonly Pod[],
  call: CallContext,
): Promise<void> {
  for (let at = 0; at < pods.length; at += atOnceMax)
    await Promise.all(pods.slice(at, at + atOnceMax).map((pod) => releasePod(context, pod, call)));
}

async function releasePod(context: ControllerContext, { metadata }: Pod, call: CallContext): Promise<void> {
  const { namespace, name, uid, resourceVersion } = metadata;
  const finalizers = (metadata.finalizers ?? []).filter((entry) => entry !== trackingFinalizer);
  const patch = { metadata: { uid, resourceVersion, finalizers } };
  await unlessGone(context.client.for<Pod>(podKind).patch({ namespace, name }, 'merge', patch, call));
}
