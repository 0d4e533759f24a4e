import {
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  podKind,
  type StorageClass,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { timingsOf } from '@kubelab/world';
import type { Controller } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind, storageClassKind } from '../../kinds.js';
import { reconcileClaim } from './binder-claims.js';
import { reconcileVolume } from './binder-volumes.js';
import { claimKeyOf, findVolume, isDefaultClass, storageClassNameOf } from './volume-match.js';

/** How often pending PVCs are rechecked, as in Kubernetes. */
const resyncMs = 15_000;

/** Binds PVCs to PVs, triggers dynamic provisioning, and reclaims released PVs. */
export const volumeBinderController: Controller = {
  name: 'persistentvolume-binder',
  eventSource: 'persistentvolume-controller',
  workers: 1,
  start: (context, queue) => {
    const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
    const volumes = context.informer<PersistentVolume>(persistentVolumeKind);
    const volumesByClaim = volumes.addIndex((volume) => [claimKeyOf(volume)]);
    const enqueueUnbound = (isAffected: (claim: PersistentVolumeClaim) => boolean) => {
      // Without this setting, pending PVCs wait for their periodic recheck.
      if (!timingsOf(context.world).bindsPvcsImmediately) return;
      for (const claim of claims.list())
        if (claim.status?.phase !== 'Bound' && isAffected(claim)) queue.add(`claim ${keyOf(claim)}`);
    };
    const enqueueVolumesOf = (claim: PersistentVolumeClaim) => {
      for (const { metadata } of volumesByClaim.get(keyOf(claim))) queue.add(`volume ${metadata.name}`);
    };
    claims.addHandlers({
      changed: (claim, _old, trace) => {
        queue.add(`claim ${keyOf(claim)}`, trace);
        enqueueVolumesOf(claim);
      },
      deleted: enqueueVolumesOf,
    });
    volumes.addHandlers({
      changed: (volume, _old, trace) => {
        const { name } = volume.metadata;
        queue.add(`volume ${name}`, trace);
        if (volume.spec?.claimRef !== undefined) queue.add(`claim ${claimKeyOf(volume)}`, trace);
        else
          enqueueUnbound(
            (claim) => claim.spec?.volumeName === name || findVolume([volume], claim) !== undefined,
          );
      },
      deleted: (volume) => queue.add(`claim ${claimKeyOf(volume)}`),
    });
    context.informer<StorageClass>(storageClassKind).addHandlers({
      changed: (storageClass) =>
        enqueueUnbound((claim) =>
          storageClassNameOf(claim) === undefined
            ? isDefaultClass(storageClass)
            : storageClassNameOf(claim) === storageClass.metadata.name,
        ),
    });
    // Registers the informers from which the binder later reads Nodes and pods.
    context.informer(nodeKind);
    context.informer(podKind);
    return async (key, callContext) => {
      const [kind, name = ''] = key.split(' ');
      const volume = kind === 'volume' ? volumes.get(name) : undefined;
      if (volume !== undefined) {
        await reconcileVolume(context, volume, callContext);
        // The informer may never report the deletion of a PVC that it lacks.
        const isClaimCached = claims.get(claimKeyOf(volume))?.metadata.uid === volume.spec?.claimRef?.uid;
        const isReleased = ['Released', 'Failed'].includes(volume.status?.phase ?? '');
        return isClaimCached || isReleased ? undefined : { requeueAfterMs: resyncMs };
      }
      const claim = kind === 'claim' ? claims.get(name) : undefined;
      if (claim === undefined) return undefined;
      await reconcileClaim(context, claim, callContext);
      return claim.status?.phase === 'Bound' ? undefined : { requeueAfterMs: resyncMs };
    };
  },
};
