import type { Container, Job, Pod } from '@kubelab/api';
import { sortForDeletion } from '../../common/deletion-order.js';
import { burstMax, podFromTemplate } from '../../common/pod-control.js';
import { jobKind } from '../../kinds.js';
import {
  hasTrackingFinalizer,
  hasValidIndex,
  type PodAccounting,
  totalPodCount,
  trackingFinalizer,
} from './job-accounting.js';
import { failureAnnotations, indexBackoffEndMs } from './job-backoff.js';
import { completionIndexKey, parseIndexes } from './job-indexes.js';
import { completionIndexOf, isIndexed, replacesOnlyFailed } from './job-policy.js';

/** The apiserver shortens a longer generateName, which would cut off the index. */
const prefixLengthMax = 58;

export interface PodPlan {
  readonly podsToCreate?: readonly Pod[];
  readonly podsToDelete?: readonly Pod[];
  /** Time until further pods are to be created. */
  readonly requeueAfterMs?: number;
}

export interface LivePods {
  readonly active: readonly Pod[];
  readonly terminating: readonly Pod[];
}

/** Plans which pods a running job creates or deletes now. Pure. */
export function planPods(
  job: Job,
  { active, terminating }: LivePods,
  accounting: PodAccounting,
  { nowMs, backoffEndMs }: { readonly nowMs: number; readonly backoffEndMs: number },
): PodPlan {
  const { parallelism = 1, completions, suspend, backoffLimitPerIndex } = job.spec ?? {};
  if (suspend === true) return { podsToDelete: active };
  const succeededCount = totalPodCount(accounting.status, 'succeeded');
  // Without a number of completions, the first success means that there is no more work.
  if (completions === undefined && succeededCount > 0) return {};
  const desiredCount = Math.min(parallelism, Math.max(0, (completions ?? parallelism) - succeededCount));
  const podsToDelete = findSurplusPods(job, active, desiredCount).slice(0, burstMax);
  // These pods count against the Job's parallelism.
  const occupyingPods = replacesOnlyFailed(job) ? [...active, ...terminating] : active;
  const missingCount = Math.min(desiredCount - occupyingPods.length, burstMax);
  if (missingCount <= 0 || podsToDelete.length > 0) return { podsToDelete };
  if (backoffLimitPerIndex === undefined && backoffEndMs > nowMs)
    return { requeueAfterMs: backoffEndMs - nowMs };
  if (!isIndexed(job.spec))
    return { podsToCreate: Array.from({ length: missingCount }, () => buildPod(job)) };
  const indexes = findPendingIndexes(job, accounting, occupyingPods, missingCount);
  const backoffLeftMsOf = (index: number) => indexBackoffEndMs(accounting.failedByIndex.get(index)) - nowMs;
  const dueIndexes = indexes.filter((index) => backoffLeftMsOf(index) <= 0);
  if (dueIndexes.length === 0 && indexes.length > 0)
    return { requeueAfterMs: Math.min(...indexes.map(backoffLeftMsOf)) };
  return {
    podsToCreate: dueIndexes.map((index) => buildPod(job, index, accounting.failedByIndex.get(index))),
  };
}

/** Returns the pods beyond the wanted number, those with an invalid index, and duplicates of an index. */
function findSurplusPods(job: Job, active: readonly Pod[], desiredCount: number): Pod[] {
  const retainedSlots = new Set<Pod | number | undefined>();
  const excessPods: Pod[] = [];
  for (const pod of sortForDeletion(active).reverse()) {
    // An Indexed Job keeps one pod per index. In other Jobs, each pod has its own slot.
    const slot = isIndexed(job.spec) ? completionIndexOf(pod) : pod;
    if (retainedSlots.size < desiredCount && !retainedSlots.has(slot) && hasValidIndex(job, pod))
      retainedSlots.add(slot);
    else excessPods.push(pod);
  }
  return excessPods;
}

/** Returns the first `count` indexes that have neither a result nor a pod. */
function findPendingIndexes(
  job: Job,
  { status }: PodAccounting,
  occupyingPods: readonly Pod[],
  count: number,
): number[] {
  const indexCount = job.spec?.completions ?? 0;
  const takenIndexes = new Set([
    ...parseIndexes(status.completedIndexes, indexCount),
    ...parseIndexes(status.failedIndexes, indexCount),
    ...occupyingPods.map(completionIndexOf),
  ]);
  const freeIndexes: number[] = [];
  for (let index = 0; index < indexCount && freeIndexes.length < count; index += 1)
    if (!takenIndexes.has(index)) freeIndexes.push(index);
  return freeIndexes;
}

function buildPod(job: Job, index?: number, predecessor?: Pod): Pod {
  const template = job.spec?.template;
  const basePod = podFromTemplate(job, jobKind, template);
  const finalizers = hasTrackingFinalizer(basePod)
    ? basePod.metadata.finalizers
    : [...(basePod.metadata.finalizers ?? []), trackingFinalizer];
  const metadata = { ...basePod.metadata, ...(finalizers === undefined ? {} : { finalizers }) };
  if (index === undefined || basePod.spec === undefined) return { ...basePod, metadata };
  const name = `${job.metadata.name}-${index}`;
  const suffix = `-${index}-`;
  const indexEntry = { [completionIndexKey]: String(index) };
  return {
    ...basePod,
    metadata: {
      ...metadata,
      generateName: job.metadata.name.slice(0, prefixLengthMax - suffix.length) + suffix,
      labels: { ...metadata.labels, ...indexEntry },
      annotations: {
        ...metadata.annotations,
        ...indexEntry,
        ...failureAnnotations(job, predecessor),
      },
    },
    spec: {
      ...basePod.spec,
      hostname: name,
      containers: basePod.spec.containers.map(withIndexVariable),
      ...(basePod.spec.initContainers === undefined
        ? {}
        : { initContainers: basePod.spec.initContainers.map(withIndexVariable) }),
    },
  };
}

function withIndexVariable(container: Container): Container {
  if (container.env?.some(({ name }) => name === 'JOB_COMPLETION_INDEX') === true) return container;
  const fieldPath = `metadata.labels['${completionIndexKey}']`;
  const variable = { name: 'JOB_COMPLETION_INDEX', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } } };
  return { ...container, env: [...(container.env ?? []), variable] };
}
