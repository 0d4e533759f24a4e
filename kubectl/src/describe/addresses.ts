// The output of `kubectl describe` for Endpoints, EndpointSlices, IngressClasses, IPAddresses and
// ServiceCIDRs.

import type {
  EndpointAddress,
  EndpointSlice,
  Endpoints,
  IngressClass,
  IPAddress,
  ServiceCIDR,
} from '@kubelab/api';
import {
  conditionTable,
  indentLines,
  type Lines,
  labelLines,
  nameLines,
  none,
  optionalLine,
  section,
  table,
} from './layout.js';

const unset = '<unset>';

function portTable(ports: readonly { name?: string; port?: number; protocol?: string }[]): Lines {
  return section(
    'Ports',
    table(
      ['Name', 'Port', 'Protocol'],
      ports.map(({ name, port, protocol }) => [name || unset, port ?? unset, protocol]),
    ),
  );
}

export function describeEndpoints({ metadata, subsets = [] }: Endpoints): Lines {
  const formatIps = (addresses: readonly EndpointAddress[] = []) =>
    addresses.map(({ ip }) => ip).join(',') || none;
  const subsetTexts = subsets.map(({ addresses, notReadyAddresses, ports = [] }) =>
    indentLines([
      `Addresses:\t${formatIps(addresses)}`,
      `NotReadyAddresses:\t${formatIps(notReadyAddresses)}`,
      portTable(ports),
    ]).join('\n'),
  );
  return [nameLines(metadata), labelLines(metadata), 'Subsets:', subsetTexts.map((text) => `${text}\n`)];
}

export function describeEndpointSlice({ metadata, addressType, ports, endpoints }: EndpointSlice): Lines {
  const endpointLines = (endpoints ?? []).map(
    ({ addresses, conditions, hostname, targetRef, nodeName, zone }) => [
      `- Addresses:\t${addresses.join(', ')}`,
      indentLines([
        section('Conditions', [`Ready:\t${conditions?.ready ?? unset}`]),
        `Hostname:\t${hostname ?? unset}`,
        targetRef && `TargetRef:\t${targetRef.kind}/${targetRef.name}`,
        `NodeName:\t${nodeName ?? unset}`,
        `Zone:\t${zone ?? unset}`,
      ]),
    ],
  );
  return [
    nameLines(metadata),
    labelLines(metadata),
    `AddressType:\t${addressType}`,
    ports?.length ? portTable(ports) : `Ports: ${unset}`,
    endpointLines.length > 0 ? section('Endpoints', endpointLines) : `Endpoints: ${none}`,
  ];
}

export function describeIngressClass({ metadata, spec }: IngressClass): Lines {
  const { apiGroup, kind, name } = spec?.parameters ?? {};
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Controller:\t${spec?.controller}`,
    section('Parameters', [
      optionalLine('APIGroup', apiGroup),
      optionalLine('Kind', kind),
      optionalLine('Name', name),
    ]),
  ];
}

export function describeIpAddress({ metadata, spec }: IPAddress): Lines {
  const { group = '', resource, namespace = '', name } = spec?.parentRef ?? {};
  return [
    nameLines(metadata),
    labelLines(metadata),
    section('Parent Reference', [
      `Group:\t${group}`,
      `Resource:\t${resource}`,
      `Namespace:\t${namespace}`,
      `Name:\t${name}`,
    ]),
  ];
}

export function describeServiceCidr({ metadata, spec, status }: ServiceCIDR): Lines {
  const { conditions = [] } = status ?? {};
  return [
    nameLines(metadata),
    labelLines(metadata),
    `CIDRs:\t${spec?.cidrs?.join(', ')}`,
    conditions.length > 0 && 'Status:',
    conditionTable(conditions),
  ];
}
