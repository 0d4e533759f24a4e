import type { PersistentVolume } from '../generated/types.js';

/** For StorageClasses with this provisioner, each PVC gets a folder on a node. */
export const localProvisioner = 'kubelab.dev/local';
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by';

export function isLocallyProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[provisionedByAnnotation] === localProvisioner;
}

/** Marks a local volume whose StorageClass has the parameter `powerLoss: "true"`. */
export const powerLossAnnotation = 'kubelab.dev/power-loss';

/** Marks a volume that is in the provisioner's default folder, not under the `path` of its StorageClass. */
export const inDefaultFolderAnnotation = 'kubelab.dev/in-local-volume-dir';

/**
 * Returns the folder of a volume of the local provisioner. The path in the spec is immutable and may be
 * outdated: when the cluster's data directory is moved, the provisioner's default folder (`root`) moves with
 * it.
 */
export async function localVolumeFolder(
  { metadata, spec }: PersistentVolume,
  root: string | undefined,
  disk: { exists(path: string): Promise<boolean> },
): Promise<string> {
  const specPath = spec?.hostPath?.path ?? '';
  const pathInDefaultFolder = `${root}/${metadata.name}`;
  if (root === undefined || pathInDefaultFolder === specPath) return specPath;
  if (await disk.exists(pathInDefaultFolder)) return pathInDefaultFolder;
  const isInDefaultFolder = metadata.annotations?.[inDefaultFolderAnnotation] === 'true';
  return isInDefaultFolder && !(await disk.exists(specPath)) ? pathInDefaultFolder : specPath;
}
