import { type Pod, podKind, timestamp } from '@kubelab/api';
import type { CallContext, ReconcileResult } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { isActive } from '../../pods.js';

const conditionType = 'DisruptionTarget';
/**
 * If a pod is not deleted within this time of getting the DisruptionTarget condition, the disruption was
 * abandoned and the condition is stale.
 */
const staleAfterMs = 120_000;

/**
 * Returns the time at which the pod's DisruptionTarget condition becomes stale, or undefined if no reset is
 * needed.
 */
export function disruptionExpiryMsOf(pod: Pod): number | undefined {
  const condition = pod.status?.conditions?.find((candidate) => candidate.type === conditionType);
  // Keep a condition that the kubelet has set, because the kubelet terminates pods without deleting them.
  if (condition?.status !== 'True' || condition.reason === 'TerminationByKubelet' || !isActive(pod))
    return undefined;
  return Date.parse(condition.lastTransitionTime ?? '1970') + staleAfterMs;
}

/**
 * Sets a stale DisruptionTarget condition to False, so that a Job's podFailurePolicy does not mistake a later
 * failure for a disruption.
 */
export async function resetStaleDisruption(
  context: ControllerContext,
  key: string,
  callContext: CallContext,
): Promise<ReconcileResult | undefined> {
  const pod = context.informer<Pod>(podKind).get(key);
  const expiresAtMs = pod && disruptionExpiryMsOf(pod);
  if (pod === undefined || expiresAtMs === undefined) return undefined;
  const nowMs = context.world.clock.nowMs();
  if (expiresAtMs > nowMs) return { requeueAfterMs: expiresAtMs - nowMs };
  const resetCondition = {
    type: conditionType,
    status: 'False',
    observedGeneration: pod.metadata.generation ?? 0,
    lastTransitionTime: timestamp(nowMs),
  };
  const conditions = (pod.status?.conditions ?? []).map((condition) =>
    condition.type === conditionType ? resetCondition : condition,
  );
  await context.client
    .for<Pod>(podKind)
    .updateStatus({ ...pod, status: { ...pod.status, conditions } }, callContext);
  return undefined;
}
