import { type PersistentVolume, type PersistentVolumeClaim, type Pod, podKind } from '@kubelab/api';
import { attributesClassesOf, claimNamesOf } from '@kubelab/api/pod-claims';
import { protect } from '../../common/protection.js';
import type { Controller } from '../../controller.js';
import { attributesClassKind, persistentVolumeClaimKind, persistentVolumeKind } from '../../kinds.js';
import { isOwnedBy } from '../../owners.js';

const isShutDown = ({ metadata }: Pod) => metadata.deletionGracePeriodSeconds === 0;

/** A pod with a node holds its PVCs until it is gone, also after it has terminated. */
function usesClaim(pod: Pod, claim: PersistentVolumeClaim): boolean {
  const { name } = claim.metadata;
  if (!pod.spec?.nodeName || !claimNamesOf(pod).includes(name)) return false;
  if (pod.spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name))
    return true;
  // A pod that is deleted in the foreground waits for its ephemeral claims, so they must not wait for it.
  return isOwnedBy(claim, pod) && !isShutDown(pod);
}

/** Keeps a deleted claim until no pod uses it. */
export const claimProtection: Controller = {
  name: 'persistentvolumeclaim-protection',
  workers: 1,
  start: (context, queue) => {
    const enqueueReferenced = (pod: Pod) => {
      for (const name of claimNamesOf(pod)) queue.add(`${pod.metadata.namespace}/${name}`);
    };
    context
      .informer<Pod>(podKind)
      .handle({ changed: (pod) => isShutDown(pod) && enqueueReferenced(pod), deleted: enqueueReferenced });
    return protect<PersistentVolumeClaim>(context, queue, {
      kind: persistentVolumeClaimKind,
      finalizer: 'kubernetes.io/pvc-protection',
      isInUse: async (claim, call) => {
        // Ask the apiserver, because a pod may just have been bound.
        const { items } = await context.client
          .for<Pod>(podKind)
          .list({ namespace: claim.metadata.namespace }, call);
        return items.some((pod) => usesClaim(pod, claim));
      },
    });
  },
};

/** Keeps a deleted volume while it is bound to a claim. */
export const volumeProtection: Controller = {
  name: 'persistentvolume-protection',
  workers: 1,
  start: (context, queue) =>
    protect<PersistentVolume>(context, queue, {
      kind: persistentVolumeKind,
      finalizer: 'kubernetes.io/pv-protection',
      isInUse: ({ status }) => status?.phase === 'Bound',
    }),
};

/** Keeps a deleted VolumeAttributesClass while a claim or a volume names it. */
export const attributesClassProtection: Controller = {
  name: 'volumeattributesclass-protection',
  workers: 1,
  start: (context, queue) => {
    const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
    const volumes = context.informer<PersistentVolume>(persistentVolumeKind);
    const enqueueReferenced = (user: PersistentVolumeClaim | PersistentVolume) => {
      for (const name of attributesClassesOf(user)) queue.add(name);
    };
    claims.handle({ changed: (_claim, old) => old && enqueueReferenced(old), deleted: enqueueReferenced });
    volumes.handle({ changed: (_volume, old) => old && enqueueReferenced(old), deleted: enqueueReferenced });
    return protect(context, queue, {
      kind: attributesClassKind,
      finalizer: 'kubernetes.io/vac-protection',
      isInUse: ({ metadata }) =>
        [...claims.list(), ...volumes.list()].some((user) =>
          attributesClassesOf(user).includes(metadata.name),
        ),
    });
  },
};
