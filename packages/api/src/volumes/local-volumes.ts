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

/** Set to `true` on a Node that cannot see the local volumes of other nodes, as in Compose and Swarm. */
export const separateFileSystemAnnotation = 'kubelab.dev/separate-file-system';

/** Set to `true` on a Node whose kubelet handles `deleteVolumePrefix`. */
export const deletesVolumesAnnotation = 'kubelab.dev/deletes-local-volumes';

/**
 * The Node annotation PREFIX + VOLUME asks the kubelet to delete a volume's folder, whose path is the value.
 * The provisioner sets it before it deletes the PV. The kubelet removes it when the data is gone, so a
 * request outlasts a node failure.
 */
export const deleteVolumePrefix = 'delete-volume.kubelab.dev/';

/** For safety, only a folder that has its PV's generated name, `pvc-UID`, may be deleted. */
export function isProvisionedFolder({
  name,
  path,
}: {
  readonly name: string;
  readonly path: string;
}): boolean {
  return /^pvc-[0-9a-f-]{36}$/.test(name) && path.endsWith(`/${name}`);
}
