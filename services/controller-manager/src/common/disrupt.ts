import { conditionPatch, type Pod, podKind } from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';

/** Sets the condition DisruptionTarget, then deletes the pod. Returns false if the pod no longer exists. */
export async function deleteDisruptedPod(
  { client, world }: ControllerContext,
  pod: Pod,
  cause: { readonly reason: string; readonly message: string },
  callContext: CallContext,
): Promise<boolean> {
  const { generation = 0 } = pod.metadata;
  const podClient = client.for<Pod>(podKind);
  const condition = { type: 'DisruptionTarget', status: 'True', observedGeneration: generation, ...cause };
  const status = conditionPatch(pod.status?.conditions, condition, world.clock.nowMs());
  if (!(await ignoringNotFound(podClient.patchStatus(pod, 'strategic', { status }, callContext))))
    return false;
  await ignoringNotFound(podClient.delete(pod, {}, callContext));
  return true;
}
