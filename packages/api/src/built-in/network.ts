// Defines the kinds of networking.k8s.io: their names, validation and `kubectl get` columns.

import type { Ingress, IngressClass, IPAddress, NetworkPolicy, ServiceCIDR } from '../generated/types.js';
import { ageColumn, column, nameColumn, noneText, selectorText } from '../printing/column.js';
import { ingressClassValidator, ingressValidator } from '../validate/network/ingress.js';
import { networkPolicyValidator } from '../validate/network/policy.js';
import { ipAddressValidator, serviceCidrValidator } from '../validate/network/ranges.js';
import { ingressWarner, networkPolicyWarner } from '../warnings/network.js';
import type { BuiltInKind } from './contract.js';

const shownHostsMax = 3;

function ingressHosts({ spec }: Ingress): string {
  const rules = spec?.rules ?? [];
  const hosts = rules.flatMap(({ host }) => host || []).slice(0, shownHostsMax);
  if (hosts.length === 0) return '*';
  const isTruncated = rules.slice(0, -1).filter(({ host }) => host).length >= shownHostsMax;
  const overflowText = isTruncated ? ` + ${rules.length - shownHostsMax} more...` : '';
  return `${hosts.join(',')}${overflowText}`;
}

export const ingress: BuiltInKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  shortNames: ['ing'],
  hasGeneration: true,
  validator: ingressValidator,
  warner: ingressWarner,
  columns: [
    nameColumn,
    column<Ingress>('Class', ({ spec }) => spec?.ingressClassName ?? noneText),
    column<Ingress>('Hosts', ingressHosts),
    column<Ingress>('Address', ({ status }) =>
      [...new Set((status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname ?? ''))]
        .filter(Boolean)
        .sort()
        .join(','),
    ),
    column<Ingress>('Ports', ({ spec }) => ((spec?.tls ?? []).length > 0 ? '80, 443' : '80')),
    ageColumn,
  ],
};

export const ingressClass: BuiltInKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  hasGeneration: true,
  validator: ingressClassValidator,
  columns: [
    nameColumn,
    column<IngressClass>('Controller', ({ spec }) => spec?.controller ?? ''),
    column<IngressClass>('Parameters', ({ spec }) => {
      const { apiGroup, kind, name } = spec?.parameters ?? {};
      if (name === undefined) return noneText;
      return `${kind ?? ''}${apiGroup === undefined ? '' : `.${apiGroup}`}/${name}`;
    }),
    ageColumn,
  ],
};

export const networkPolicy: BuiltInKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  shortNames: ['netpol'],
  hasGeneration: true,
  validator: networkPolicyValidator,
  warner: networkPolicyWarner,
  columns: [
    nameColumn,
    column<NetworkPolicy>('Pod-Selector', ({ spec }) => selectorText(spec?.podSelector)),
    ageColumn,
  ],
};

function formatParentRef({ spec }: IPAddress): string {
  if (spec?.parentRef === undefined) return noneText;
  const { group = '', resource, namespace = '', name } = spec.parentRef;
  return [group === '' ? resource : `${resource}.${group}`, namespace, name]
    .filter((part) => part !== '')
    .join('/');
}

export const ipAddress: BuiltInKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IPAddress',
  shortNames: ['ip'],
  validator: ipAddressValidator,
  columns: [
    nameColumn,
    column<IPAddress>('ParentRef', formatParentRef),
    { ...ageColumn, omitsColumnDefinition: true },
  ],
};

export const serviceCidr: BuiltInKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'ServiceCIDR',
  validator: serviceCidrValidator,
  columns: [nameColumn, column<ServiceCIDR>('CIDRs', ({ spec }) => (spec?.cidrs ?? []).join(',')), ageColumn],
};
