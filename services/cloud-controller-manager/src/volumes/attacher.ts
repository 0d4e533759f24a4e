import { type PersistentVolume, timestamp, type VolumeAttachment } from '@kubelab/api';
import { attachmentName, volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import { type CallContext, confirmUnchanged, type ReconcileResult, readLive } from '@kubelab/client';
import { GrpcError, grpcCode } from '@kubelab/wire/grpc';
import { CloudError } from '../provider.js';
import {
  buildFinalizerPatch,
  failureMessageOf,
  retryLater,
  toVolumeCapability,
  type VolumeContext,
} from './context.js';
import { volumeKind } from './kinds.js';

/**
 * Records the volume handle on the VolumeAttachment, so that the disk can be detached after its
 * PersistentVolume is gone.
 */
const volumeHandleAnnotation = 'kubelab.dev/volume-handle';
/**
 * Attachments are rechecked periodically, because after the cluster is restored from a backup, they may not
 * match the disks' real state.
 */
const recheckLater: ReconcileResult = { requeueAfterMs: 15_000 };

const finalizerOf = (driver: string) => `external-attacher/${driver.replaceAll(/[^a-zA-Z0-9-]/g, '-')}`;

/**
 * Reconciles a VolumeAttachment, like the CSI external-attacher: attaches the disk, or detaches it if the
 * object is being deleted. The finalizer is removed last.
 */
export async function reconcileAttachment(
  context: VolumeContext,
  attachment: VolumeAttachment,
  callContext: CallContext,
): Promise<ReconcileResult | undefined> {
  const isTerminating = attachment.metadata.deletionTimestamp !== undefined;
  try {
    await (isTerminating ? detach : attach)(context, attachment, callContext);
    return isTerminating ? undefined : recheckLater;
  } catch (error) {
    const message = failureMessageOf(error);
    const errorField = isTerminating ? 'detachError' : 'attachError';
    const status = { attached: isTerminating && attachment.status?.attached === true };
    const time = timestamp(context.world.clock.nowMs());
    if (attachment.status?.[errorField]?.message !== message)
      await writeStatus(context, attachment, { ...status, [errorField]: { message, time } }, callContext);
    return retryLater;
  }
}

async function attach(
  context: VolumeContext,
  attachment: VolumeAttachment,
  callContext: CallContext,
): Promise<void> {
  const { metadata, spec, status } = attachment;
  const { persistentVolumeName = '' } = spec.source;
  const volume = context.informer<PersistentVolume>(volumeKind).get(persistentVolumeName)?.spec;
  if (volume?.csi?.driver !== context.driver)
    throw new CloudError(`there is no persistentvolume "${persistentVolumeName}" of ${context.driver}`);
  if (volume.csi.readOnly) throw new CloudError('csi.readOnly is not supported; set readOnly in the pod');
  const volumeId = volume.csi.volumeHandle;
  const finalizer = finalizerOf(context.driver);
  if (!metadata.finalizers?.includes(finalizer)) {
    const metadataPatch = {
      ...buildFinalizerPatch(attachment, finalizer, true),
      annotations: { [volumeHandleAnnotation]: volumeId },
    };
    await context.client
      .for(volumeAttachmentKind)
      .patch(attachment, 'merge', { metadata: metadataPatch }, callContext);
  }
  const request = { volumeId, nodeId: spec.nodeName, volumeCapability: toVolumeCapability(volume) };
  try {
    await context.csi.controllerPublishVolume(request);
  } catch (error) {
    if (!(error instanceof GrpcError) || error.code !== grpcCode.failedPrecondition) throw error;
    await detachFromStaleNodes(context, volumeId, callContext);
    await context.csi.controllerPublishVolume(request);
  }
  if (status?.attached !== true)
    await writeStatus(context, attachment, { attached: true, attachError: null }, callContext);
}

async function detach(
  context: VolumeContext,
  attachment: VolumeAttachment,
  callContext: CallContext,
): Promise<void> {
  const { metadata, spec } = attachment;
  const finalizer = finalizerOf(context.driver);
  if (!metadata.finalizers?.includes(finalizer)) return;
  const volumeId = metadata.annotations?.[volumeHandleAnnotation];
  // Another leader may have finished this detach, and a successor with the same name may use the disk.
  await confirmUnchanged(context, volumeAttachmentKind, attachment, callContext);
  await context.csi.controllerUnpublishVolume({ volumeId, nodeId: spec.nodeName });
  const patch = { metadata: buildFinalizerPatch(attachment, finalizer, false) };
  await context.client.for(volumeAttachmentKind).patch(attachment, 'merge', patch, callContext);
}

/**
 * Detaches a disk from nodes that have no attachment for it, because a user or a restore from a backup
 * removed the VolumeAttachment.
 */
export async function detachFromStaleNodes(
  context: VolumeContext,
  volumeId: string,
  callContext: CallContext,
): Promise<void> {
  const { entries } = await context.csi.listVolumes({});
  const attachedNodes =
    entries.find(({ volume }) => volume?.volumeId === volumeId)?.status?.publishedNodeIds ?? [];
  for (const nodeId of attachedNodes) {
    const name = attachmentName({ driver: context.driver, volumeHandle: volumeId }, nodeId);
    if ((await readLive(context, volumeAttachmentKind, { name }, callContext)) === undefined)
      await context.csi.controllerUnpublishVolume({ volumeId, nodeId });
  }
}

async function writeStatus(
  { client }: VolumeContext,
  attachment: VolumeAttachment,
  status: object,
  callContext: CallContext,
): Promise<void> {
  await client.for(volumeAttachmentKind).patchStatus(attachment, 'merge', { status }, callContext);
}
