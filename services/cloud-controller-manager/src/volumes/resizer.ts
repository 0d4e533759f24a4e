import {
  compareQuantities,
  type PersistentVolume,
  type PersistentVolumeClaim,
  quantityValue,
} from '@kubelab/api';
import type { CallContext, ReconcileResult } from '@kubelab/client';
import { bindEventRecorder, failureMessageOf, retryLater, type VolumeContext } from './context.js';
import { claimKind, volumeKind } from './kinds.js';

/**
 * Expands the disk of a PVC whose storage request exceeds its capacity. The provider's disks need no
 * expansion on the node.
 */
export async function resizeVolume(
  context: VolumeContext,
  { claim, volume }: { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume },
  callContext: CallContext,
): Promise<ReconcileResult | undefined> {
  const { client, csi } = context;
  const requestedSize = claim.spec?.resources?.requests?.storage ?? '0';
  const isBound = claim.status?.phase === 'Bound' && volume.spec?.claimRef?.uid === claim.metadata.uid;
  if (!isBound || compareQuantities(requestedSize, claim.status?.capacity?.storage ?? requestedSize) <= 0)
    return undefined;
  const recordEvent = bindEventRecorder(context, claim, callContext);
  const { name } = volume.metadata;
  const currentSize = volume.spec?.capacity?.storage ?? '0';
  const capacity = {
    storage: compareQuantities(requestedSize, currentSize) > 0 ? requestedSize : currentSize,
  };
  recordEvent('Normal', 'Resizing', `External resizer is resizing volume ${name}`);
  try {
    const capacityRange = { requiredBytes: Math.ceil(quantityValue(capacity.storage)) };
    await csi.controllerExpandVolume({ volumeId: volume.spec?.csi?.volumeHandle, capacityRange });
  } catch (error) {
    const message = `resize volume "${name}" by resizer "${context.driver}" failed: ${failureMessageOf(error)}`;
    recordEvent('Warning', 'VolumeResizeFailed', message);
    return retryLater;
  }
  await client.for(volumeKind).patch(volume, 'merge', { spec: { capacity } }, callContext);
  await client.for(claimKind).patchStatus(claim, 'merge', { status: { capacity } }, callContext);
  recordEvent('Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded');
  return undefined;
}
