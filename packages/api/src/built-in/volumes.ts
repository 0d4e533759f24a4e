// Defines the kinds for persistent storage: their names, validation and `kubectl get` columns.

import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  VolumeAttributesClass,
} from '../generated/types.js';
import { ageColumn, column, nameColumn, unsetText, wideOnly } from '../printing/column.js';
import { pvcValidator } from '../validate/storage/claim.js';
import { attributesClassValidator, storageClassValidator } from '../validate/storage/drivers.js';
import { volumeValidator } from '../validate/storage/volume.js';
import { pvcWarner, storageClassWarner, volumeWarner } from '../warnings/storage.js';
import type { BuiltInKind } from './contract.js';

const modeAbbreviations: Readonly<Record<string, string>> = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
};

/** Returns abbreviations without duplicates, in Kubernetes' order: `RWO,RWX`. */
function formatAccessModes(modes: readonly string[] | undefined): string {
  return Object.entries(modeAbbreviations)
    .filter(([mode]) => modes?.includes(mode) === true)
    .map(([, abbreviation]) => abbreviation)
    .join(',');
}

function storageClassOf({ metadata, spec }: PersistentVolume | PersistentVolumeClaim): string {
  return metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName ?? '';
}

export const persistentVolume: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  shortNames: ['pv'],
  returnsDeleted: true,
  validator: volumeValidator,
  warner: volumeWarner,
  columns: [
    nameColumn,
    column<PersistentVolume>('Capacity', ({ spec }) => spec?.capacity?.storage ?? ''),
    column<PersistentVolume>('Access Modes', ({ spec }) => formatAccessModes(spec?.accessModes)),
    column<PersistentVolume>('Reclaim Policy', ({ spec }) => spec?.persistentVolumeReclaimPolicy ?? ''),
    column<PersistentVolume>('Status', ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined ? (status?.phase ?? '') : 'Terminating',
    ),
    column<PersistentVolume>('Claim', ({ spec }) =>
      spec?.claimRef === undefined ? '' : `${spec.claimRef.namespace ?? ''}/${spec.claimRef.name ?? ''}`,
    ),
    column<PersistentVolume>('StorageClass', storageClassOf),
    column<PersistentVolume>(
      'VolumeAttributesClass',
      ({ spec }) => spec?.volumeAttributesClassName ?? unsetText,
    ),
    column<PersistentVolume>('Reason', ({ status }) => status?.reason ?? ''),
    ageColumn,
    column<PersistentVolume>('VolumeMode', ({ spec }) => spec?.volumeMode ?? unsetText, wideOnly),
  ],
};

const isBound = ({ spec }: PersistentVolumeClaim) => (spec?.volumeName ?? '') !== '';

export const persistentVolumeClaim: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  shortNames: ['pvc'],
  returnsDeleted: true,
  validator: pvcValidator,
  warner: pvcWarner,
  columns: [
    nameColumn,
    column<PersistentVolumeClaim>('Status', ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined ? (status?.phase ?? '') : 'Terminating',
    ),
    column<PersistentVolumeClaim>('Volume', ({ spec }) => spec?.volumeName ?? ''),
    column<PersistentVolumeClaim>('Capacity', (object) =>
      isBound(object) ? (object.status?.capacity?.storage ?? '0') : '',
    ),
    column<PersistentVolumeClaim>('Access Modes', (object) =>
      isBound(object) ? formatAccessModes(object.status?.accessModes) : '',
    ),
    column<PersistentVolumeClaim>('StorageClass', storageClassOf),
    column<PersistentVolumeClaim>(
      'VolumeAttributesClass',
      ({ spec }) => spec?.volumeAttributesClassName ?? unsetText,
    ),
    ageColumn,
    column<PersistentVolumeClaim>('VolumeMode', ({ spec }) => spec?.volumeMode ?? unsetText, wideOnly),
  ],
};

const isDefaultClass = ({ metadata }: StorageClass) =>
  ['storageclass.kubernetes.io/is-default-class', 'storageclass.beta.kubernetes.io/is-default-class'].some(
    (name) => metadata.annotations?.[name] === 'true',
  );

export const storageClass: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  shortNames: ['sc'],
  returnsDeleted: true,
  validator: storageClassValidator,
  warner: storageClassWarner,
  columns: [
    column<StorageClass>('Name', (object) =>
      isDefaultClass(object) ? `${object.metadata.name} (default)` : object.metadata.name,
    ),
    column<StorageClass>('Provisioner', ({ provisioner }) => provisioner),
    column<StorageClass>('ReclaimPolicy', ({ reclaimPolicy }) => reclaimPolicy ?? 'Delete'),
    column<StorageClass>('VolumeBindingMode', ({ volumeBindingMode }) => volumeBindingMode ?? unsetText),
    column<StorageClass>('AllowVolumeExpansion', ({ allowVolumeExpansion }) => allowVolumeExpansion ?? false),
    ageColumn,
  ],
};

export const volumeAttributesClass: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'VolumeAttributesClass',
  shortNames: ['vac'],
  validator: attributesClassValidator,
  columns: [
    nameColumn,
    column<VolumeAttributesClass>('DriverName', ({ driverName }) => driverName),
    ageColumn,
  ],
};
