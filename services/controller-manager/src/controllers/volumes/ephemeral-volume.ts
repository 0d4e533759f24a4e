import { ApiError, type PersistentVolumeClaim, type Pod, podKind, type Volume } from '@kubelab/api';
import { type CallContext, keyOf } from '@kubelab/client';
import type { Controller, ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind } from '../../kinds.js';
import { controllerReference, isOwnedBy } from '../../owners.js';

const ephemeralVolumesOf = ({ spec }: Pod) =>
  (spec?.volumes ?? []).filter(({ ephemeral }) => ephemeral !== undefined);
const claimKeyOf = (pod: Pod, volume: Volume) => `${keyOf(pod)}-${volume.name}`;

/** Creates the PVCs for pods' generic ephemeral volumes. The PVCs are deleted together with their pod. */
export const ephemeralVolumeController: Controller = {
  name: 'ephemeral-volume',
  eventSource: 'ephemeral_volume',
  workers: 1,
  start: (context, queue) => {
    const pods = context.informer<Pod>(podKind);
    const podsByClaim = pods.addIndex((pod) =>
      ephemeralVolumesOf(pod).map((volume) => claimKeyOf(pod, volume)),
    );
    pods.addHandlers({
      changed: (pod, old, trace) =>
        old === undefined && ephemeralVolumesOf(pod).length > 0 && queue.add(keyOf(pod), trace),
    });
    context.informer(persistentVolumeClaimKind).addHandlers({
      deleted: (claim) => {
        for (const pod of podsByClaim.get(keyOf(claim))) queue.add(keyOf(pod));
      },
    });
    return async (key, callContext) => {
      const pod = pods.get(key);
      if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return undefined;
      for (const volume of ephemeralVolumesOf(pod)) await ensureClaim(context, pod, volume, callContext);
      return undefined;
    };
  },
};

async function ensureClaim(
  context: ControllerContext,
  pod: Pod,
  volume: Volume,
  callContext: CallContext,
): Promise<void> {
  const recordWarning = (problem: string) => {
    const message = `ephemeral volume ${volume.name}: ${problem}`;
    context.events.record(pod, {
      type: 'Warning',
      reason: 'FailedBinding',
      message,
      trace: callContext.trace,
    });
  };
  const existingClaim = context.informer(persistentVolumeClaimKind).get(claimKeyOf(pod, volume));
  if (existingClaim !== undefined) {
    if (!isOwnedBy(existingClaim, pod))
      recordWarning(`PVC ${keyOf(existingClaim)} was not created for pod ${keyOf(pod)} (pod is not owner)`);
    return;
  }
  const template = volume.ephemeral?.volumeClaimTemplate;
  const { labels = {}, annotations = {} } = template?.metadata ?? {};
  const { namespace = '' } = pod.metadata;
  const name = `${pod.metadata.name}-${volume.name}`;
  const claim: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, labels, annotations, ownerReferences: [controllerReference(podKind, pod)] },
    spec: template?.spec ?? {},
  };
  try {
    await context.client.for(persistentVolumeClaimKind).create(claim, callContext);
  } catch (error) {
    if (error instanceof ApiError && error.reason !== 'AlreadyExists')
      recordWarning(`create PVC ${name}: ${error.message}`);
    throw error;
  }
}
