import { knownKind, type PersistentVolumeClaim } from '@kubelab/api';

export const claimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
export const volumeKind = knownKind('', 'v1', 'PersistentVolume');
export const storageClassKind = knownKind('storage.k8s.io', 'v1', 'StorageClass');

/** The controller-manager names the provisioner when no existing volume fits the claim. */
export function provisionerOf({ metadata }: PersistentVolumeClaim): string | undefined {
  return metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];
}
