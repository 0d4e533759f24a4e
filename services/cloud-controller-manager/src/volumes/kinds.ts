import { knownKind, type PersistentVolumeClaim } from '@kubelab/api';

export const claimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
export const volumeKind = knownKind('', 'v1', 'PersistentVolume');
export const storageClassKind = knownKind('storage.k8s.io', 'v1', 'StorageClass');

/**
 * Returns the provisioner that should create a volume for a PVC. The controller-manager sets this annotation
 * when no existing PV matches.
 */
export function provisionerOf({ metadata }: PersistentVolumeClaim): string | undefined {
  return metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];
}
