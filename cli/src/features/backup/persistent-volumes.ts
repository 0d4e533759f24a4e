// Locates the data of PersistentVolumes for backup and restore.

import { inDefaultFolderAnnotation, isLocallyProvisioned, type PersistentVolume } from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { isVolumePath } from '@kubelab/kubelet/backup';

export const volumesPrefix = '/registry/core/persistentvolumes/';
const hostnameLabel = 'kubernetes.io/hostname';

/**
 * Returns the path of a volume's data in a backup, or undefined if kubelab does not manage the volume's
 * storage.
 */
export function archivePathOf(volume: PersistentVolume): string | undefined {
  const { name, annotations } = volume.metadata;
  const { csi } = volume.spec ?? {};
  if (csi?.driver === diskDriver) return validPathOrUndefined(`disks/${csi.volumeHandle}`);
  // Volumes created by older kubelab releases lack the annotation, so the path is checked too.
  const isInManagedFolder =
    annotations?.[inDefaultFolderAnnotation] === 'true' ||
    volume.spec?.hostPath?.path.endsWith(`/volumes/${name}`);
  return isLocallyProvisioned(volume) && isInManagedFolder === true
    ? validPathOrUndefined(`volumes/${name}`)
    : undefined;
}

const validPathOrUndefined = (path: string) => (isVolumePath(path) ? path : undefined);

/** Returns a volume's node affinity requirements on the hostname label. */
export function nodeRequirements({ spec }: PersistentVolume): { values?: string[] | undefined }[] {
  return (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .filter(({ key, operator }) => key === hostnameLabel && operator === 'In');
}

/** Returns the node that has a volume's data, or undefined if the volume has no node affinity. */
export const volumeNodeOf = (volume: PersistentVolume): string | undefined =>
  nodeRequirements(volume)[0]?.values?.[0];

/**
 * Decodes an etcd value. Returns undefined if it is not a valid API object; the apiserver also skips such
 * values.
 */
export function parseStoredObject<T>(value: Uint8Array): T | undefined {
  try {
    const object = JSON.parse(new TextDecoder().decode(value));
    return typeof object?.metadata?.name === 'string' ? object : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
