// The rules by which the PV binder matches PVCs to PVs.

import {
  matchesSelector,
  type PersistentVolume,
  type PersistentVolumeClaim,
  quantityValue,
  type StorageClass,
} from '@kubelab/api';

export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
/** A binder sets this annotation when it has found no volume for a claim. */
export const provisionerAnnotation = 'volume.kubernetes.io/storage-provisioner';
const legacyClassAnnotation = 'volume.beta.kubernetes.io/storage-class';

/** Returns '' for a claim that must not have a class, or undefined for the default class. */
export function storageClassNameOf(claim: PersistentVolumeClaim): string | undefined {
  return claim.metadata.annotations?.[legacyClassAnnotation] ?? claim.spec?.storageClassName;
}

export function isDefaultClass({ metadata }: StorageClass): boolean {
  return ['storageclass.kubernetes.io', 'storageclass.beta.kubernetes.io'].some(
    (domain) => metadata.annotations?.[`${domain}/is-default-class`] === 'true',
  );
}

/** Returns the key of the PVC in the PV's claimRef, or '' if there is no claimRef. */
export function claimKeyOf({ spec }: PersistentVolume): string {
  return spec?.claimRef === undefined ? '' : `${spec.claimRef.namespace}/${spec.claimRef.name}`;
}

export function isReservedFor(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const reference = volume.spec?.claimRef;
  const { namespace, name, uid } = claim.metadata;
  if (reference === undefined || reference.name !== name || reference.namespace !== namespace) return false;
  return reference.uid === undefined || reference.uid === '' || reference.uid === uid;
}

/** Returns why a PV does not satisfy a PVC, in Kubernetes' wording, or undefined if the PV matches. Pure. */
export function describeMismatch(
  { metadata, spec }: PersistentVolume,
  claim: PersistentVolumeClaim,
  { anyClass = false } = {},
): string | undefined {
  const claimSpec = claim.spec ?? {};
  if (metadata.deletionTimestamp !== undefined) return `the volume is marked for deletion "${metadata.name}"`;
  if (quantityValue(spec?.capacity?.storage) < quantityValue(claimSpec.resources?.requests?.storage))
    return 'requested PV is too small';
  if (
    !anyClass &&
    (metadata.annotations?.[legacyClassAnnotation] ?? spec?.storageClassName ?? '') !==
      (storageClassNameOf(claim) ?? '')
  )
    return 'storageClassName does not match';
  if ((spec?.volumeAttributesClassName ?? '') !== (claimSpec.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if ((spec?.volumeMode ?? 'Filesystem') !== (claimSpec.volumeMode ?? 'Filesystem'))
    return 'incompatible volumeMode';
  const hasAccessModes = (claimSpec.accessModes ?? []).every((mode) => spec?.accessModes?.includes(mode));
  return hasAccessModes ? undefined : 'incompatible accessMode';
}

/**
 * Returns the volume that is reserved for the claim, whatever its class. Otherwise returns the smallest of
 * the fitting volumes with the fewest access modes. Pure.
 */
export function findVolume(
  volumes: readonly PersistentVolume[],
  claim: PersistentVolumeClaim,
): PersistentVolume | undefined {
  const reservedVolume = volumes.find(
    (volume) =>
      isReservedFor(volume, claim) && describeMismatch(volume, claim, { anyClass: true }) === undefined,
  );
  if (reservedVolume !== undefined) return reservedVolume;
  const matchingVolumes = volumes.filter(
    (volume) =>
      volume.spec?.claimRef === undefined &&
      describeMismatch(volume, claim) === undefined &&
      matchesSelector(claim.spec?.selector ?? {}, volume.metadata.labels),
  );
  const accessModeCountOf = ({ spec }: PersistentVolume) => spec?.accessModes?.length ?? 0;
  const capacityOf = ({ spec }: PersistentVolume) => quantityValue(spec?.capacity?.storage);
  return matchingVolumes.sort(
    (a, b) =>
      accessModeCountOf(a) - accessModeCountOf(b) ||
      capacityOf(a) - capacityOf(b) ||
      (a.metadata.name < b.metadata.name ? -1 : 1),
  )[0];
}
