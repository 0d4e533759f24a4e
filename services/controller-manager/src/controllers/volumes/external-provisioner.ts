import {
  isLocallyProvisioned,
  localProvisioner,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, keyOf } from '@kubelab/client';
import type { Controller, ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind, storageClassKind } from '../../kinds.js';
import { provisionerAnnotation, selectedNodeAnnotation, storageClassNameOf } from './volume-match.js';
import { provisionLocalVolume, removeVolumeData } from './volume-provisioner.js';

/** A pending PVC is retried after this time, because a node may have become ready. */
const retryMs = 15_000;

/**
 * Provisions and deletes kubelab.dev/local volumes as an external provisioner. It is needed only when another
 * controller-manager runs the PV binder, because kubelab's binder handles these volumes directly.
 */
export const externalLocalProvisioner: Controller = {
  name: 'local-provisioner',
  eventSource: localProvisioner,
  workers: 1,
  start: (context, queue) => {
    context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind).addHandlers({
      changed: (claim, _old, trace) => queue.add(`claim ${keyOf(claim)}`, trace),
    });
    context.informer<PersistentVolume>(persistentVolumeKind).addHandlers({
      changed: (volume, _old, trace) => queue.add(`volume ${volume.metadata.name}`, trace),
    });
    context.informer<StorageClass>(storageClassKind);
    // These two calls register the informers from which the provisioner later reads StorageClasses and Nodes.
    context.informer<Node>(nodeKind);
    return async (key, callContext) => {
      const [kind, name = ''] = key.split(' ');
      if (kind === 'volume') await deleteIfReleased(context, name, callContext);
      else if (await provisionIfRequested(context, name, callContext)) queue.addAfter(key, retryMs);
      return undefined;
    };
  },
};

/** Returns whether the PVC is still waiting for this provisioner. */
async function provisionIfRequested(
  context: ControllerContext,
  key: string,
  callContext: CallContext,
): Promise<boolean> {
  const claim = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind).get(key);
  if (claim === undefined || claim.spec?.volumeName) return false;
  const { annotations = {}, deletionTimestamp } = claim.metadata;
  if (annotations[provisionerAnnotation] !== localProvisioner || deletionTimestamp !== undefined)
    return false;
  const storageClass = context.informer<StorageClass>(storageClassKind).get(storageClassNameOf(claim) ?? '');
  if (storageClass === undefined) return true;
  const selectedNode = annotations[selectedNodeAnnotation];
  if (selectedNode !== undefined || storageClass.volumeBindingMode !== 'WaitForFirstConsumer')
    await provisionLocalVolume(context, claim, storageClass, selectedNode, callContext);
  return true;
}

async function deleteIfReleased(
  context: ControllerContext,
  name: string,
  callContext: CallContext,
): Promise<void> {
  const volume = context.informer<PersistentVolume>(persistentVolumeKind).get(name);
  if (volume?.status?.phase !== 'Released' || !isLocallyProvisioned(volume)) return;
  const { deletionTimestamp } = volume.metadata;
  if (volume.spec?.persistentVolumeReclaimPolicy !== 'Delete' || deletionTimestamp !== undefined) return;
  const failure = await removeVolumeData(context, volume, callContext);
  if (failure === undefined)
    await ignoringNotFound(context.client.for(persistentVolumeKind).delete(volume, {}, callContext));
  else context.events.record(volume, { type: 'Warning', reason: 'VolumeFailedDelete', message: failure });
}
