import {
  type PersistentVolume,
  provisionedByAnnotation,
  statusErrors,
  type VolumeAttachment,
} from '@kubelab/api';
import { volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import type { CallContext, ReconcileResult } from '@kubelab/client';
import { detachFromStaleNodes } from './attacher.js';
import {
  bindEventRecorder,
  buildFinalizerPatch,
  failureMessageOf,
  retryLater,
  type VolumeContext,
} from './context.js';
import { volumeKind } from './kinds.js';

/** Ensures that the disk is deleted even if the PV is deleted before its PVC (KEP-2644). */
export const deletionFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer';

/** Implements the reclaim policy Delete: once a released PV is detached, deletes its disk and then the PV. */
export async function reclaimVolume(
  context: VolumeContext,
  volume: PersistentVolume,
  callContext: CallContext,
): Promise<ReconcileResult | undefined> {
  const { metadata, spec, status } = volume;
  if (spec?.csi === undefined || metadata.annotations?.[provisionedByAnnotation] !== context.driver)
    return undefined;
  const client = context.client.for<PersistentVolume>(volumeKind);
  const { name, deletionTimestamp, finalizers = [] } = metadata;
  const setFinalizer = async (shouldBePresent: boolean) => {
    if (finalizers.includes(deletionFinalizer) === shouldBePresent) return;
    await client.patch(
      volume,
      'merge',
      { metadata: buildFinalizerPatch(volume, deletionFinalizer, shouldBePresent) },
      callContext,
    );
  };
  const isTerminating = deletionTimestamp !== undefined;
  const hasDeletePolicy = spec.persistentVolumeReclaimPolicy === 'Delete';
  // The disk is deleted only if the PV is Released, or is terminating and has no claim. Otherwise, only the
  // finalizer is updated to match the reclaim policy.
  if (!hasDeletePolicy || (status?.phase !== 'Released' && !(isTerminating && spec.claimRef === undefined))) {
    // A finalizer cannot be added to a terminating object.
    if (!hasDeletePolicy || !isTerminating) await setFinalizer(hasDeletePolicy);
    return undefined;
  }
  const attachments = context.informer<VolumeAttachment>(volumeAttachmentKind).list();
  if (attachments.some((attachment) => attachment.spec.source.persistentVolumeName === name))
    return undefined;
  // A user may have chosen to retain or reuse the PV. This controller's role can list PVs, but not get them.
  const { items } = await client.list({ fieldSelector: `metadata.name=${name}` }, callContext);
  if (items[0]?.metadata.resourceVersion !== metadata.resourceVersion)
    throw statusErrors.modified(volumeKind, name);
  try {
    await detachFromStaleNodes(context, spec.csi.volumeHandle, callContext);
    await context.csi.deleteVolume({ volumeId: spec.csi.volumeHandle });
  } catch (error) {
    bindEventRecorder(context, volume, callContext)('Warning', 'VolumeFailedDelete', failureMessageOf(error));
    return retryLater;
  }
  // The watch reports the deletion as a change, and the next reconcile removes the finalizer.
  if (isTerminating) await setFinalizer(false);
  else await client.delete(volume, {}, callContext);
  return undefined;
}
