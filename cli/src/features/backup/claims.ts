import { inOwnFolderAnnotation, isLocallyProvisioned, type PersistentVolume } from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { isVolumePath } from '@kubelab/kubelet/backup';

export const volumesPrefix = '/registry/core/persistentvolumes/';
const hostnameLabel = 'kubernetes.io/hostname';

/** Returns the path of a volume's data in a backup, or undefined if kubelab does not keep that data. */
export function archivePathOf(volume: PersistentVolume): string | undefined {
  const { name, annotations } = volume.metadata;
  const { csi } = volume.spec ?? {};
  if (csi?.driver === diskDriver) return ifValid(`disks/${csi.volumeHandle}`);
  // Volumes of earlier versions lack the annotation, so the path is checked too.
  const isInOwnFolder =
    annotations?.[inOwnFolderAnnotation] === 'true' ||
    volume.spec?.hostPath?.path.endsWith(`/volumes/${name}`);
  return isLocallyProvisioned(volume) && isInOwnFolder === true ? ifValid(`volumes/${name}`) : undefined;
}

const ifValid = (path: string) => (isVolumePath(path) ? path : undefined);

/** Returns a volume's node affinity requirements on the hostname label. */
export function nodeRequirements({ spec }: PersistentVolume): { values?: string[] | undefined }[] {
  return (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .filter(({ key, operator }) => key === hostnameLabel && operator === 'In');
}

/** Returns the node that has a volume's data, or undefined if all nodes reach it. */
export const nodeOf = (volume: PersistentVolume): string | undefined =>
  nodeRequirements(volume)[0]?.values?.[0];

/** Decodes a value of the store. Returns undefined if it is not an object, which apiservers skip too. */
export function parseStoredObject<T>(value: Uint8Array): T | undefined {
  try {
    const object = JSON.parse(new TextDecoder().decode(value));
    return typeof object?.metadata?.name === 'string' ? object : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
