import { knownKind } from '@kubelab/api';
import type { AdmissionPlugin } from '../contract.js';
import { persistentVolumeClaimKind, persistentVolumeKind } from '../kinds.js';

const finalizerByKind = new Map([
  [persistentVolumeClaimKind, 'kubernetes.io/pvc-protection'],
  [persistentVolumeKind, 'kubernetes.io/pv-protection'],
  [knownKind('storage.k8s.io', 'v1', 'VolumeAttributesClass'), 'kubernetes.io/vac-protection'],
]);

/**
 * Adds finalizers that protect PVCs, PVs and VolumeAttributesClasses while they are in use. Controllers
 * remove the finalizers.
 */
export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  admit: ({ operation, kind, object, subresource }) => {
    const finalizer = finalizerByKind.get(kind);
    if (operation !== 'CREATE' || finalizer === undefined || subresource !== '') return;
    const existingFinalizers = object.metadata.finalizers ?? [];
    if (!existingFinalizers.includes(finalizer))
      object.metadata.finalizers = [...existingFinalizers, finalizer];
  },
};
