import { conditionPatch, type Pod, podKind } from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { ignoringNotFound } from './claim.js';

/** Sets the condition DisruptionTarget, then deletes the pod. Returns false if the pod no longer exists. */
export async function deleteDisruptedPod(
  { client, world }: ControllerContext,
  pod: Pod,
  cause: { readonly reason: string; readonly message: string },
  callContext: CallContext,
): Promise<boolean> {
  const { namespace, name, uid, generation = 0 } = pod.metadata;
  const podClient = client.for<Pod>(podKind);
  const condition = { type: 'DisruptionTarget', status: 'True', observedGeneration: generation, ...cause };
  const status = conditionPatch(pod.status?.conditions, condition, world.clock.nowMs());
  const target = { namespace, name, subresource: 'status' };
  if (
    !(await ignoringNotFound(
      podClient.patch(target, 'strategic', { metadata: { uid }, status }, callContext),
    ))
  )
    return false;
  await ignoringNotFound(podClient.delete({ namespace, name }, { preconditions: { uid } }, callContext));
  return true;
}
