// The API behavior and `kubectl get` columns of the Container Storage Interface (CSI) kinds.

import type { CSIDriver, CSINode, VolumeAttachment } from '../generated/types.js';
import { ageColumn, booleanType, column, nameColumn, unsetText } from '../printing/column.js';
import {
  attachmentValidator,
  capacityValidator,
  csiNodeValidator,
  driverValidator,
} from '../validate/storage/drivers.js';
import type { BuiltInKind } from './contract.js';

export const csiDriver: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIDriver',
  requiresResourceVersion: true,
  returnsDeleted: true,
  validator: driverValidator,
  columns: [
    nameColumn,
    column<CSIDriver>('AttachRequired', ({ spec }) => spec?.attachRequired ?? true, booleanType),
    column<CSIDriver>('PodInfoOnMount', ({ spec }) => spec?.podInfoOnMount ?? false, booleanType),
    column<CSIDriver>('StorageCapacity', ({ spec }) => spec?.storageCapacity ?? false, booleanType),
    column<CSIDriver>('TokenRequests', ({ spec }) => {
      const audiences = (spec?.tokenRequests ?? []).map(({ audience }) => audience);
      return audiences.length === 0 ? unsetText : audiences.join(',');
    }),
    column<CSIDriver>('RequiresRepublish', ({ spec }) => spec?.requiresRepublish ?? false, booleanType),
    column<CSIDriver>('Modes', ({ spec }) => {
      const modes = spec?.volumeLifecycleModes ?? [];
      return modes.length === 0 ? '<none>' : modes.join(',');
    }),
    ageColumn,
  ],
};

export const csiNode: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSINode',
  requiresResourceVersion: true,
  returnsDeleted: true,
  validator: csiNodeValidator,
  columns: [
    nameColumn,
    column<CSINode>('Drivers', ({ spec }) => (spec?.drivers ?? []).length, { type: 'integer' }),
    ageColumn,
  ],
};

export const csiStorageCapacity: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIStorageCapacity',
  requiresResourceVersion: true,
  validator: capacityValidator,
};

export const volumeAttachment: BuiltInKind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'VolumeAttachment',
  requiresResourceVersion: true,
  returnsDeleted: true,
  validator: attachmentValidator,
  columns: [
    nameColumn,
    column<VolumeAttachment>('Attacher', ({ spec }) => spec?.attacher ?? '', { format: 'name' }),
    column<VolumeAttachment>('PV', ({ spec }) => spec?.source?.persistentVolumeName ?? ''),
    column<VolumeAttachment>('Node', ({ spec }) => spec?.nodeName ?? ''),
    column<VolumeAttachment>('Attached', ({ status }) => status?.attached ?? false, booleanType),
    ageColumn,
  ],
};
