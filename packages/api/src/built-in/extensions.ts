// The API behavior and `kubectl get` columns of CRDs, StorageVersionMigrations and APIServices.

import type { APIService, CustomResourceDefinition, StorageVersionMigration } from '../generated/types.js';
import { qualifiedResource } from '../kinds.js';
import {
  ageColumn,
  booleanType,
  type Cell,
  type Column,
  column,
  createdColumn,
  nameColumn,
  wideOnly,
} from '../printing/column.js';
import { migrationValidator, trueConditionTypes } from '../validate/cluster/migration.js';
import { apiServiceValidator } from '../validate/extension/api-service.js';
import { crdValidator, crdWarner } from '../validate/extension/crd.js';
import type { BuiltInKind } from './contract.js';

/** Creates a column that only Kubernetes versions with the `DefinitionColumns` feature show. */
function gatedCrdColumn(
  name: string,
  cell: (object: CustomResourceDefinition) => Cell,
  overrides?: Partial<Column>,
) {
  return column(name, cell, { featureGate: 'DefinitionColumns', ...overrides });
}

function formatServedVersions({ spec }: CustomResourceDefinition): string {
  const versionNames = spec.versions
    .filter(({ served }) => served)
    .map(({ name, storage }) => (storage ? `${name}(storage)` : name));
  return versionNames.sort().join(',');
}

function isEstablished({ status }: CustomResourceDefinition): boolean {
  return status?.conditions?.find(({ type }) => type === 'Established')?.status === 'True';
}

export const customResourceDefinition: BuiltInKind = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: crdValidator,
  warner: crdWarner,
  columns: [
    nameColumn,
    gatedCrdColumn('Scope', ({ spec }) => spec.scope),
    gatedCrdColumn('Versions', formatServedVersions),
    createdColumn,
    gatedCrdColumn('Group', ({ spec }) => spec.group, wideOnly),
    gatedCrdColumn('Kind', ({ spec }) => spec.names.kind, wideOnly),
    gatedCrdColumn('ShortNames', ({ spec }) => spec.names.shortNames?.join(',') ?? '', wideOnly),
    gatedCrdColumn('Established', isEstablished, { ...wideOnly, ...booleanType }),
  ],
};

export const storageVersionMigration: BuiltInKind = {
  apiVersion: 'storagemigration.k8s.io/v1',
  kind: 'StorageVersionMigration',
  requiresResourceVersion: true,
  validator: migrationValidator,
  columns: [
    nameColumn,
    column<StorageVersionMigration>('Resource', ({ spec }) => (spec ? qualifiedResource(spec.resource) : '')),
    column<StorageVersionMigration>('Status', (migration) => trueConditionTypes(migration)[0] ?? 'Pending'),
    ageColumn,
  ],
};

/** An APIService without a service is served by the apiserver itself. */
function apiServiceTarget({ spec }: APIService): string {
  const { service } = spec ?? {};
  return service === undefined ? 'Local' : `${service.namespace ?? ''}/${service.name ?? ''}`;
}

function formatAvailability({ status }: APIService): string {
  const availableCondition = (status?.conditions ?? []).find(({ type }) => type === 'Available');
  if (availableCondition === undefined) return 'Unknown';
  return availableCondition.status === 'True'
    ? 'True'
    : `${availableCondition.status} (${availableCondition.reason ?? ''})`;
}

export const apiService: BuiltInKind = {
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  categories: ['api-extensions'],
  requiresResourceVersion: true,
  validator: apiServiceValidator,
  columns: [
    nameColumn,
    column<APIService>('Service', apiServiceTarget),
    column<APIService>('Available', formatAvailability),
    ageColumn,
  ],
};
