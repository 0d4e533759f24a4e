import { type PersistentVolume, type PersistentVolumeClaim, type Pod, podKind } from '@kubelab/api';
import { attributesClassesOf, claimNamesOf } from '@kubelab/api/pod-claims';
import { protectWithFinalizer } from '../../common/protection.js';
import type { Controller } from '../../controller.js';
import { attributesClassKind, persistentVolumeClaimKind, persistentVolumeKind } from '../../kinds.js';
import { isOwnedBy } from '../../owners.js';

/**
 * The kubelet deletes a pod with a grace period of 0 once its containers have stopped. A forced deletion has
 * the same effect.
 */
const isShutDown = ({ metadata }: Pod) => metadata.deletionGracePeriodSeconds === 0;

/**
 * A scheduled pod counts as using its PVCs until the Pod object is removed, even after its containers have
 * exited.
 */
function usesClaim(pod: Pod, claim: PersistentVolumeClaim): boolean {
  const { name } = claim.metadata;
  if (!pod.spec?.nodeName || !claimNamesOf(pod).includes(name)) return false;
  if (pod.spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name))
    return true;
  // A pod that is deleted in the foreground waits for its ephemeral PVCs. To avoid a deadlock, those PVCs are
  // released once the pod has shut down.
  return isOwnedBy(claim, pod) && !isShutDown(pod);
}

/** Blocks the deletion of a PVC while a pod uses it. */
export const claimProtection: Controller = {
  name: 'persistentvolumeclaim-protection',
  workers: 1,
  start: (context, queue) => {
    const enqueueReferenced = (pod: Pod) => {
      for (const name of claimNamesOf(pod)) queue.add(`${pod.metadata.namespace}/${name}`);
    };
    context.informer<Pod>(podKind).addHandlers({
      changed: (pod) => isShutDown(pod) && enqueueReferenced(pod),
      deleted: enqueueReferenced,
    });
    return protectWithFinalizer<PersistentVolumeClaim>(context, queue, {
      kind: persistentVolumeClaimKind,
      finalizer: 'kubernetes.io/pvc-protection',
      isInUse: async (claim, callContext) => {
        // Ask the apiserver, because a pod may just have been bound.
        const { items } = await context.client
          .for<Pod>(podKind)
          .list({ namespace: claim.metadata.namespace }, callContext);
        return items.some((pod) => usesClaim(pod, claim));
      },
    });
  },
};

/** Blocks the deletion of a PV while it is bound to a PVC. */
export const volumeProtection: Controller = {
  name: 'persistentvolume-protection',
  workers: 1,
  start: (context, queue) =>
    protectWithFinalizer<PersistentVolume>(context, queue, {
      kind: persistentVolumeKind,
      finalizer: 'kubernetes.io/pv-protection',
      isInUse: ({ status }) => status?.phase === 'Bound',
    }),
};

/** Blocks the deletion of a VolumeAttributesClass while a PVC or PV refers to it. */
export const attributesClassProtection: Controller = {
  name: 'volumeattributesclass-protection',
  workers: 1,
  start: (context, queue) => {
    const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
    const volumes = context.informer<PersistentVolume>(persistentVolumeKind);
    const enqueueReferenced = (claimOrVolume: PersistentVolumeClaim | PersistentVolume) => {
      for (const name of attributesClassesOf(claimOrVolume)) queue.add(name);
    };
    claims.addHandlers({
      changed: (_claim, old) => old && enqueueReferenced(old),
      deleted: enqueueReferenced,
    });
    volumes.addHandlers({
      changed: (_volume, old) => old && enqueueReferenced(old),
      deleted: enqueueReferenced,
    });
    return protectWithFinalizer(context, queue, {
      kind: attributesClassKind,
      finalizer: 'kubernetes.io/vac-protection',
      isInUse: async ({ metadata }, callContext) => {
        // Ask the apiserver, because a PVC or PV may just have been created.
        for (const kind of [persistentVolumeClaimKind, persistentVolumeKind]) {
          const { items } = await context.client
            .for<PersistentVolumeClaim | PersistentVolume>(kind)
            .list({}, callContext);
          if (items.some((item) => attributesClassesOf(item).includes(metadata.name))) return true;
        }
        return false;
      },
    });
  },
};
