import { compareQuantities, type PersistentVolumeClaim, type StorageClass, statusErrors } from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { persistentVolumeClaimKind, storageClassKind } from '../kinds.js';

/** Admission plugin that allows a PVC to grow only if it is bound and its StorageClass allows expansion. */
export function persistentVolumeClaimResize({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  return {
    name: 'PersistentVolumeClaimResize',
    kinds: [persistentVolumeClaimKind],
    operations: ['UPDATE'],
    validate: async ({ kind, object, old, subresource }) => {
      if (subresource !== '') return;
      const { spec, metadata } = object as PersistentVolumeClaim;
      const oldSpec = (old as PersistentVolumeClaim | undefined)?.spec;
      const [size, oldSize] = [spec, oldSpec].map(
        (claimSpec) => claimSpec?.resources?.requests?.storage ?? '0',
      );
      if (compareQuantities(size ?? '0', oldSize ?? '0') <= 0) return;
      const forbiddenError = (why: string) => statusErrors.forbidden(kind, metadata.name, why);
      if ((old as PersistentVolumeClaim).status?.phase !== 'Bound')
        throw forbiddenError('Only bound persistent volume claims can be expanded');
      const className =
        metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName ?? '';
      const storageClass =
        className === '' ? undefined : await lookup.get<StorageClass>(storageClassKind, '', className);
      if (storageClass?.allowVolumeExpansion === true) return;
      throw forbiddenError(
        'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
      );
    },
  };
}
