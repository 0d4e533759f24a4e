import {
  isLocallyProvisioned,
  type PersistentVolume,
  type PersistentVolumeClaim,
  provisionedByAnnotation,
} from '@kubelab/api';
import { type CallContext, getOrConfirmAbsent, ignoringNotFound } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind } from '../../kinds.js';
import { deletionErrorOf, hasExternalDeleter } from './volume-plugins.js';
import { removeVolumeData } from './volume-provisioner.js';

/** Marks a claimRef that the binder or the scheduler has set, as opposed to a user. */
export const boundByControllerKey = 'pv.kubernetes.io/bound-by-controller';

/** Updates a PV's phase from the state of its PVC, and reclaims the PV once the PVC is deleted. */
export async function reconcileVolume(
  context: ControllerContext,
  volume: PersistentVolume,
  callContext: CallContext,
): Promise<void> {
  if (!volume.spec?.claimRef?.uid) {
    await setPhase(context, volume, { phase: 'Available' }, callContext);
    return;
  }
  const { namespace, name = '', uid } = volume.spec.claimRef;
  const claim = await getOrConfirmAbsent<PersistentVolumeClaim>(
    context,
    persistentVolumeClaimKind,
    { namespace, name, uid },
    callContext,
  );
  if (claim === undefined) return reclaim(context, volume, callContext);
  if (!claim.spec?.volumeName) warnOnVolumeModeMismatch(context, volume, claim);
  // Nothing to do here: any incomplete binding is finished when the PVC is reconciled.
  if (!claim.spec?.volumeName || claim.spec.volumeName === volume.metadata.name) return;
  // The PVC was bound to another PV in the meantime.
  const isProvisioned = volume.metadata.annotations?.[provisionedByAnnotation] !== undefined;
  if (isProvisioned && volume.spec.persistentVolumeReclaimPolicy === 'Delete')
    return reclaim(context, volume, callContext);
  await context.client
    .for<PersistentVolume>(persistentVolumeKind)
    .update(withoutBinding(volume), callContext);
}

function warnOnVolumeModeMismatch(
  { events }: ControllerContext,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): void {
  if ((volume.spec?.volumeMode ?? 'Filesystem') === (claim.spec?.volumeMode ?? 'Filesystem')) return;
  const mismatchEvent = (bindingText: string) =>
    ({
      type: 'Warning',
      reason: 'VolumeMismatch',
      message: `Cannot bind PersistentVolume ${bindingText} due to incompatible volumeMode.`,
    }) as const;
  events.record(volume, mismatchEvent(`to requested PersistentVolumeClaim "${claim.metadata.name}"`));
  events.record(claim, mismatchEvent(`"${volume.metadata.name}" to requested PersistentVolumeClaim`));
}

/** Returns the updated PV. */
export async function setPhase(
  { client }: ControllerContext,
  volume: PersistentVolume,
  desiredStatus: { readonly phase: 'Available' | 'Bound' | 'Released' | 'Failed'; readonly message?: string },
  callContext: CallContext,
): Promise<PersistentVolume> {
  const { phase, message, ...otherFields } = volume.status ?? {};
  if (phase === desiredStatus.phase) return volume;
  return client
    .for<PersistentVolume>(persistentVolumeKind)
    .updateStatus({ ...volume, status: { ...otherFields, ...desiredStatus } }, callContext);
}

/**
 * Returns the PV without its claimRef. If a user pre-bound the PV, only the UID is removed, so the PV stays
 * reserved for that PVC name.
 */
function withoutBinding(volume: PersistentVolume): PersistentVolume {
  const { [boundByControllerKey]: controllerAnnotation, ...annotations } = volume.metadata.annotations ?? {};
  const { claimRef: { uid, ...claimRef } = {}, ...spec } = volume.spec ?? {};
  return {
    ...volume,
    metadata: { ...volume.metadata, annotations },
    spec: controllerAnnotation === undefined ? { ...spec, claimRef } : spec,
  };
}

async function reclaim(
  context: ControllerContext,
  cachedVolume: PersistentVolume,
  callContext: CallContext,
): Promise<void> {
  const volume =
    cachedVolume.status?.phase === 'Failed'
      ? cachedVolume
      : await setPhase(context, cachedVolume, { phase: 'Released' }, callContext);
  const markFailed = async (reason: string, message: string) => {
    const failedVolume = await setPhase(context, volume, { phase: 'Failed', message }, callContext);
    if (failedVolume !== volume) context.events.record(failedVolume, { type: 'Warning', reason, message });
  };
  const { persistentVolumeReclaimPolicy: policy, hostPath, nfs } = volume.spec ?? {};
  if (policy === 'Recycle' && (hostPath ?? nfs) === undefined)
    return markFailed('VolumeFailedRecycle', 'No recycler plugin found for the volume!');
  if (policy === 'Recycle' && cachedVolume.status?.phase !== 'Released')
    context.events.record(volume, {
      type: 'Warning',
      reason: 'NotEnforced',
      message: 'Recycle has no effect; to reuse the volume, empty its folder and remove spec.claimRef',
    });
  const isLocal = isLocallyProvisioned(volume);
  if (policy !== 'Delete' || (!isLocal && hasExternalDeleter(volume))) return;
  const failureReason = isLocal
    ? await removeVolumeData(context, volume, callContext)
    : deletionErrorOf(volume);
  if (failureReason !== undefined) return markFailed('VolumeFailedDelete', failureReason);
  const client = context.client.for(persistentVolumeKind);
  // Once the data is gone, the PV must follow, whatever has changed.
  await ignoringNotFound(
    isLocal ? client.delete(volume, {}, callContext) : client.deleteIfUnchanged(volume, {}, callContext),
  );
}
