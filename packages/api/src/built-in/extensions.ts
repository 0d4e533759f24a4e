import type { APIService } from '../generated/types.js';
import { ageColumn, column, nameColumn } from '../printing/column.js';
import { apiServiceValidator } from '../validate/extension/api-service.js';
import { definitionValidator, definitionWarner } from '../validate/extension/definition-fields.js';
import type { BuiltInKind } from './contract.js';

export const customResourceDefinition: BuiltInKind = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: definitionValidator,
  warner: definitionWarner,
};

/** An APIService without a service is served by the apiserver itself. */
function apiServiceTarget({ spec }: APIService): string {
  const { service } = spec ?? {};
  return service === undefined ? 'Local' : `${service.namespace ?? ''}/${service.name ?? ''}`;
}

function apiServiceAvailable({ status }: APIService): string {
  const found = (status?.conditions ?? []).find(({ type }) => type === 'Available');
  if (found === undefined) return 'Unknown';
  return found.status === 'True' ? 'True' : `${found.status} (${found.reason ?? ''})`;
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
    column<APIService>('Available', apiServiceAvailable),
    ageColumn,
  ],
};
