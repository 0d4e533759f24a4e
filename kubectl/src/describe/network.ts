// The output of `kubectl describe` for Services, NetworkPolicies and Ingresses.

import {
  type EndpointSlice,
  endpointSliceKind,
  type Ingress,
  type IngressBackend,
  type NetworkPolicy,
  type NetworkPolicyPeer,
  type NetworkPolicyPort,
  type Service,
  serviceKind,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  annotationLines,
  formatPairs,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  none,
  optionalLine,
  section,
  selectorText,
  table,
} from './layout.js';
import { listRelated } from './related.js';

const shownEndpointsMax = 3;

export async function describeService(
  { metadata, spec = {}, status }: Service,
  session: Session,
): Promise<Lines> {
  const labelSelector = `kubernetes.io/service-name=${metadata.name}`;
  const slices = await listRelated<EndpointSlice>(session, endpointSliceKind, {
    namespace: metadata.namespace,
    labelSelector,
  });
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Selector:\t${formatPairs(spec.selector).join(',') || none}`,
    `Type:\t${spec.type}`,
    optionalLine('IP Family Policy', spec.ipFamilyPolicy),
    `IP Families:\t${spec.ipFamilies?.join(',') ?? none}`,
    `IP:\t${spec.clusterIP ?? ''}`,
    `IPs:\t${spec.clusterIPs?.join(',') ?? none}`,
    optionalLine('External IPs', spec.externalIPs?.join(',')),
    optionalLine('Desired LoadBalancer IP', spec.loadBalancerIP),
    optionalLine('External Name', spec.externalName),
    optionalLine(
      'LoadBalancer Ingress',
      status?.loadBalancer?.ingress
        ?.map(({ ip, ipMode, hostname }) => (ipMode ? `${ip} (${ipMode})` : (ip ?? hostname)))
        .join(', '),
    ),
    spec.ports?.map(({ name = '', port, protocol, targetPort, nodePort }) => [
      `Port:\t${name || '<unset>'}\t${port}/${protocol}`,
      `TargetPort:\t${targetPort}/${protocol}`,
      nodePort !== undefined && `NodePort:\t${name || '<unset>'}\t${nodePort}/${protocol}`,
      `Endpoints:\t${slices.length === 0 ? none : endpointsText(slices, name)}`,
    ]),
    optionalLine('Session Affinity', spec.sessionAffinity),
    optionalLine('External Traffic Policy', spec.externalTrafficPolicy),
    optionalLine('Internal Traffic Policy', spec.internalTrafficPolicy),
    optionalLine('HealthCheck NodePort', spec.healthCheckNodePort),
    optionalLine('LoadBalancer Source Ranges', spec.loadBalancerSourceRanges?.join(',')),
    optionalLine('Traffic Distribution', spec.trafficDistribution),
  ];
}

function endpointsText(slices: readonly EndpointSlice[], portName: string): string {
  const readyAddresses = slices.flatMap(({ ports, endpoints, addressType }) => {
    const port = ports?.find(({ name = '' }) => name === portName)?.port;
    const readyEndpoints = (endpoints ?? []).filter(
      ({ conditions }) => port !== undefined && conditions?.ready !== false,
    );
    return readyEndpoints.map(({ addresses: [host] }) =>
      addressType === 'IPv6' ? `[${host}]:${port}` : `${host}:${port}`,
    );
  });
  const overflowText =
    readyAddresses.length > shownEndpointsMax
      ? ` + ${readyAddresses.length - shownEndpointsMax} more...`
      : '';
  return readyAddresses.slice(0, shownEndpointsMax).join(',') + overflowText;
}

interface PolicyRule {
  readonly ports?: readonly NetworkPolicyPort[];
  readonly from?: readonly NetworkPolicyPeer[];
  readonly to?: readonly NetworkPolicyPeer[];
}

export function describeNetworkPolicy({ metadata, spec }: NetworkPolicy): Lines {
  const { policyTypes = [], podSelector } = spec ?? {};
  const directionLines = (name: 'ingress' | 'egress') => {
    if (!policyTypes.some((type) => type.toLowerCase() === name)) return `Not affecting ${name} traffic`;
    const rules = (spec?.[name] ?? []).map((rule, index) => [
      index > 0 && '----------',
      ruleLines(rule, name),
    ]);
    return section(
      `Allowing ${name} traffic`,
      rules.length > 0 ? rules : [`<none> (Selected pods are isolated for ${name} connectivity)`],
    );
  };
  const podSelectorText = selectorText(podSelector).replace(
    none,
    '<none> (Allowing the specific traffic to all pods in this namespace)',
  );
  return [
    nameLines(metadata),
    `Created on:\t${metadata.creationTimestamp?.replace('T', ' ').replace('Z', ' +0000 UTC')}`,
    labelLines(metadata),
    section('Spec', [
      `PodSelector:     ${podSelectorText}`,
      directionLines('ingress'),
      directionLines('egress'),
      `Policy Types: ${policyTypes.join(', ')}`,
    ]),
  ];
}

function ruleLines({ ports = [], from, to }: PolicyRule, direction: 'ingress' | 'egress'): Lines {
  const [title, peerRole] = direction === 'ingress' ? ['From', 'source'] : ['To', 'destination'];
  const peers = from ?? to ?? [];
  return [
    ports.length === 0 && 'To Port: <any> (traffic allowed to all ports)',
    ports.map(({ port = '<any>', endPort, protocol }) =>
      endPort ? `To Port Range: ${port}-${endPort}/${protocol}` : `To Port: ${port}/${protocol}`,
    ),
    peers.length === 0 && `${title}: <any> (traffic not restricted by ${peerRole})`,
    peers.map(({ namespaceSelector, podSelector, ipBlock }) =>
      section(title, [
        namespaceSelector && `NamespaceSelector: ${selectorText(namespaceSelector)}`,
        podSelector && `PodSelector: ${selectorText(podSelector)}`,
        ipBlock &&
          section('IPBlock', [`CIDR: ${ipBlock.cidr}`, `Except: ${ipBlock.except?.join(', ') ?? ''}`]),
      ]),
    ),
  ];
}

export async function describeIngress(
  { metadata, spec = {}, status }: Ingress,
  session: Session,
): Promise<Lines> {
  const { namespace } = metadata;
  const services = await listRelated<Service>(session, serviceKind, { namespace });
  const slices = await listRelated<EndpointSlice>(session, endpointSliceKind, { namespace });
  const backendText = ({ service, resource }: IngressBackend) => {
    if (service === undefined)
      return `APIGroup: ${resource?.apiGroup ?? none}, Kind: ${resource?.kind}, Name: ${resource?.name}`;
    const backendPort = service.port?.number ?? service.port?.name;
    const backendService = services.find((candidate) => candidate.metadata.name === service.name);
    const port = backendService?.spec?.ports?.find(
      (candidate) => candidate.port === backendPort || candidate.name === backendPort,
    );
    const serviceSlices = slices.filter(
      (slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === service.name,
    );
    const endpoints = serviceSlices.length === 0 ? none : endpointsText(serviceSlices, port?.name ?? '');
    return `${service.name}:${backendPort} (${backendService ? endpoints : `<error: services "${service.name}" not found>`})`;
  };
  const defaultBackendText = spec.defaultBackend ? backendText(spec.defaultBackend) : '<default>';
  const rules = (spec.rules ?? []).flatMap(({ host = '*', http }) =>
    http
      ? [[host, ''], ...http.paths.map(({ path = '', backend }) => ['  ', `${path} `, backendText(backend)])]
      : [],
  );
  return [
    `Name:\t${metadata.name}`,
    listLines('Labels', formatPairs(metadata.labels)),
    `Namespace:\t${namespace}`,
    `Address:\t${status?.loadBalancer?.ingress?.map(({ ip, hostname }) => ip ?? hostname).join(',') ?? ''}`,
    `Ingress Class:\t${spec.ingressClassName ?? none}`,
    `Default backend:\t${defaultBackendText}`,
    section(
      'TLS',
      (spec.tls ?? []).map(
        ({ secretName, hosts = [] }) => `${secretName ? `${secretName} terminates` : 'SNI routes'} ${hosts}`,
      ),
    ),
    section(
      'Rules',
      table(['Host', 'Path', 'Backends'], rules.length > 0 ? rules : [['*', '*', defaultBackendText]]),
    ),
    annotationLines(metadata),
  ];
}
