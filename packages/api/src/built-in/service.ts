// Defines Service, Endpoints and EndpointSlice: their names, validation and `kubectl get` columns.

import type { EndpointSlice, Endpoints, Service } from '../generated/types.js';
import { ageColumn, column, nameColumn, noneText, selectorText, wideOnly } from '../printing/column.js';
import { endpointSliceValidator, endpointsValidator } from '../validate/network/endpoints.js';
import { serviceValidator } from '../validate/network/service.js';
import { endpointSliceWarner, endpointsWarner, serviceWarner } from '../warnings/network.js';
import type { BuiltInKind } from './contract.js';

function externalIp({ spec, status }: Service): string {
  if (spec?.type === 'ExternalName') return spec.externalName ?? noneText;
  const ingress = (status?.loadBalancer?.ingress ?? []).map(
    (address) => address.ip ?? address.hostname ?? '',
  );
  const externalAddresses = [...new Set(ingress.sort()), ...(spec?.externalIPs ?? [])];
  if (externalAddresses.length > 0) return externalAddresses.join(',');
  return spec?.type === 'LoadBalancer' ? '<pending>' : noneText;
}

function servicePorts({ spec }: Service): string {
  const ports = (spec?.ports ?? []).map(
    ({ port, nodePort, protocol }) =>
      `${port}${nodePort === undefined ? '' : `:${nodePort}`}/${protocol ?? 'TCP'}`,
  );
  return ports.length === 0 ? noneText : ports.join(',');
}

export const service: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Service',
  shortNames: ['svc'],
  categories: ['all'],
  createOnUpdate: true,
  returnsDeleted: true,
  validator: serviceValidator,
  warner: serviceWarner,
  columns: [
    nameColumn,
    column<Service>('Type', ({ spec }) => spec?.type ?? 'ClusterIP'),
    column<Service>('Cluster-IP', ({ spec }) => spec?.clusterIP ?? noneText),
    column<Service>('External-IP', externalIp),
    column<Service>('Port(s)', servicePorts),
    ageColumn,
    column<Service>('Selector', ({ spec }) => selectorText({ matchLabels: spec?.selector ?? {} }), wideOnly),
  ],
};

/** Lists the first three items and counts the rest: `a,b,c + 2 more...` */
function abbreviateList(items: readonly string[]): string {
  const shownText = items.slice(0, 3).join(',');
  return items.length > 3 ? `${shownText} + ${items.length - 3} more...` : shownText;
}

function endpointsText({ subsets = [] }: Endpoints): string {
  const endpointTexts = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) =>
          addresses.map(({ ip }) => `${ip.includes(':') ? `[${ip}]` : ip}:${port}`),
        ),
  );
  return subsets.length === 0 ? noneText : abbreviateList(endpointTexts);
}

export const endpoints: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Endpoints',
  shortNames: ['ep'],
  deprecation: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  createOnUpdate: true,
  validator: endpointsValidator,
  warner: endpointsWarner,
  columns: [nameColumn, column<Endpoints>('Endpoints', endpointsText), ageColumn],
};

function formatSliceEndpoints({ endpoints = [] }: EndpointSlice): string {
  return abbreviateList(endpoints.flatMap(({ addresses }) => addresses)) || '<unset>';
}

function formatSlicePorts({ ports = [] }: EndpointSlice): string {
  return abbreviateList(ports.map(({ port, name }) => String(port ?? name ?? '*'))) || '<unset>';
}

export const endpointSlice: BuiltInKind = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  hasGeneration: true,
  validator: endpointSliceValidator,
  warner: endpointSliceWarner,
  columns: [
    nameColumn,
    column<EndpointSlice>('AddressType', ({ addressType }) => addressType),
    column<EndpointSlice>('Ports', formatSlicePorts),
    column<EndpointSlice>('Endpoints', formatSliceEndpoints),
    ageColumn,
  ],
};
