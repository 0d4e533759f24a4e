// The API behavior and `kubectl get` columns of Namespaces, ResourceQuotas and LimitRanges.

import type { Namespace, ResourceQuota } from '../generated/types.js';
import { ageColumn, column, nameColumn } from '../printing/column.js';
import { limitRangeValidator } from '../validate/cluster/limit-range.js';
import { namespaceValidator } from '../validate/cluster/namespace.js';
import { quotaValidator } from '../validate/cluster/quota.js';
import type { BuiltInKind } from './contract.js';

export const namespace: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Namespace',
  shortNames: ['ns'],
  returnsDeleted: true,
  validator: namespaceValidator,
  columns: [nameColumn, column<Namespace>('Status', ({ status }) => status?.phase ?? ''), ageColumn],
};

/** Formats the usage of the `limits.*` resources, or of all others: `cpu: 1/2, pods: 3/10`. */
function quotaUsageCell(showsLimits: boolean) {
  return ({ status }: ResourceQuota) =>
    Object.entries(status?.hard ?? {})
      .filter(([name]) => name.startsWith('limits.') === showsLimits)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, hard]) => `${name}: ${status?.used?.[name] ?? '0'}/${hard}`)
      .join(', ');
}

export const resourceQuota: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  shortNames: ['quota'],
  returnsDeleted: true,
  validator: quotaValidator,
  columns: [
    nameColumn,
    column<ResourceQuota>('Request', quotaUsageCell(false)),
    column<ResourceQuota>('Limit', quotaUsageCell(true)),
    ageColumn,
  ],
};

export const limitRange: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'LimitRange',
  shortNames: ['limits'],
  createOnUpdate: true,
  validator: limitRangeValidator,
};
