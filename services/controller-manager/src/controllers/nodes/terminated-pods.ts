import { type Pod, podKind } from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';

/** Kubernetes' default of --terminated-pod-gc-threshold. */
export const terminatedPodsMaxDefault = 12_500;
const sweepEveryMs = 20_000;
/** The maximum number of pods that are deleted concurrently. */
const concurrentDeletionsMax = 16;

/**
 * Returns the terminated pods beyond the limit, evicted ones first, then the oldest. A limit of 0 disables
 * the cleanup. Pure.
 */
export function findSurplusPods(pods: readonly Pod[], threshold: number): Pod[] {
  if (threshold <= 0) return [];
  const terminatedPods = pods.filter(
    ({ status }) => status?.phase === 'Succeeded' || status?.phase === 'Failed',
  );
  const isEvicted = ({ status }: Pod) => status?.phase === 'Failed' && status.reason === 'Evicted';
  const sortKeyOf = ({ metadata }: Pod) => `${metadata.creationTimestamp ?? ''}/${metadata.name}`;
  return terminatedPods
    .sort((a, b) => Number(isEvicted(b)) - Number(isEvicted(a)) || (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1))
    .slice(0, Math.max(0, terminatedPods.length - threshold));
}

/**
 * Deletes the terminated pods that exceed the threshold. The pod garbage collector calls this periodically.
 */
export async function sweepTerminatedPods(
  context: ControllerContext,
  callContext: CallContext,
): Promise<{ requeueAfterMs: number }> {
  const threshold = context.options.terminatedPodsMax ?? terminatedPodsMaxDefault;
  const podsToDelete = findSurplusPods(context.informer<Pod>(podKind).list(), threshold);
  const client = context.client.for<Pod>(podKind);
  const runWorker = async () => {
    for (let pod = podsToDelete.shift(); pod !== undefined; pod = podsToDelete.shift()) {
      await ignoringNotFound(client.delete(pod, { gracePeriodSeconds: 0 }, callContext));
    }
  };
  await Promise.all(Array.from({ length: concurrentDeletionsMax }, runWorker));
  return { requeueAfterMs: sweepEveryMs };
}
