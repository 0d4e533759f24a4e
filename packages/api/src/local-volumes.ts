import type { PersistentVolume } from './generated/types.js';

/** For StorageClasses with this provisioner, each claim gets a folder on a node. */
export const localProvisioner = 'kubelab.dev/local';
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by';

export function isLocallyProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[provisionedByAnnotation] === localProvisioner;
}
