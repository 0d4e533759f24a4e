import {
  ApiError,
  type CSIDriver,
  type KindInfo,
  type KubeObject,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
} from '@kubelab/api';
import { csiDriverKind } from '@kubelab/api/csi-volumes';
import type { CallContext, Reconcile } from '@kubelab/client';
import type { CloudContext, CloudController } from '../controller.js';
import type { Disks } from '../provider.js';
import { claimKind, provisionerOf, storageClassKind, volumeKind } from '../volumes/kinds.js';

/** The work queue key that requests the creation of the StorageClass. */
const storageClassKey = 'offer';
/** The work queue key that requests the loading of the volume controllers. */
const loadKey = 'load';

/**
 * Offers the provider's disks as a StorageClass. The volume controllers (`volumes/`) and the CSI driver are
 * loaded lazily, when the first PVC or PV uses that driver.
 */
export function volumeController(disks: Disks): CloudController {
  return {
    name: 'volumes',
    eventSource: disks.driver,
    workers: 4,
    start: (context, queue) => {
      let loadedReconciler: Promise<Reconcile> | undefined;
      const loadIfNeeded = (driver: string | undefined) => {
        if (loadedReconciler === undefined && driver === disks.driver) queue.add(loadKey);
      };
      context
        .informer<PersistentVolumeClaim>(claimKind)
        .addHandlers({ changed: (claim) => loadIfNeeded(provisionerOf(claim)) });
      context
        .informer<PersistentVolume>(volumeKind)
        .addHandlers({ changed: ({ spec }) => loadIfNeeded(spec?.csi?.driver) });
      queue.add(storageClassKey);
      return async (key, callContext) => {
        if (key === storageClassKey) return ensureStorageClass(context, disks, callContext);
        loadedReconciler ??= import('../volumes/start.js')
          .then(({ startVolumeControllers }) => startVolumeControllers(context, disks, queue))
          .catch((error: unknown) => {
            loadedReconciler = undefined;
            throw error;
          });
        const reconcile = await loadedReconciler;
        return key === loadKey ? undefined : reconcile(key, callContext);
      };
    },
  };
}

/** Creates the CSIDriver and the StorageClass if they are missing. Changes by users are kept. */
async function ensureStorageClass(
  { client }: CloudContext,
  { driver, storageClassName }: Disks,
  callContext: CallContext,
): Promise<undefined> {
  const createIfMissing = async <T extends KubeObject>(kind: KindInfo, object: T) => {
    try {
      await client.for<T>(kind).create(object, callContext);
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    }
  };
  const apiVersion = 'storage.k8s.io/v1';
  await createIfMissing<CSIDriver>(csiDriverKind, {
    apiVersion,
    kind: 'CSIDriver',
    metadata: { name: driver },
    // With requiresRepublish, the node plugin is called periodically and checks that the pod's guard process
    // is running. The guard kills the pod when its disk is detached by force.
    spec: { attachRequired: true, requiresRepublish: true, fsGroupPolicy: 'File' },
  });
  await createIfMissing<StorageClass>(storageClassKind, {
    apiVersion,
    kind: 'StorageClass',
    metadata: { name: storageClassName },
    provisioner: driver,
    allowVolumeExpansion: true,
  });
}
