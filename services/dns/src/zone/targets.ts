import { type Endpoint, type EndpointSlice, isHollowEndpoint, isIP, type Service } from '@kubelab/api';
import { type ClusterObjects, canonicalIp, clusterIpsOf } from './objects.js';

/** An address, with an optional port, that the DNS name of a Service resolves to. */
export interface Target {
  /**
   * The labels of the target's own name below `svc`: `['web', 'default']`, or with
   * the endpoint's host name first.
   */
  readonly labels: readonly string[];
  /** An IP address, or a domain name from an ExternalName Service or an FQDN EndpointSlice. */
  readonly address: string;
  readonly port: number | undefined;
}

/**
 * `targets` is empty if the name exists but has no addresses. `noName` means that the name does not exist.
 */
export type LookupResult = { readonly targets: readonly Target[] } | 'noName';

const labelLengthMax = 63;

/**
 * Finds the targets of a name. `labels` are those in front of `svc` from right to left:
 * `['default', 'web', '_tcp', '_http']`.
 */
export function findTargets(objects: ClusterObjects, labels: readonly string[]): LookupResult {
  const [namespace = '', name, hostOrProtocol, portLabel, ...extraLabels] = labels;
  if (!objects.hasNamespace(namespace)) return 'noName';
  if (name === undefined) return { targets: [] };
  const service = objects.service(namespace, name);
  if (service === undefined || extraLabels.length > 0) return 'noName';
  if (service.spec?.type === 'ExternalName')
    return hostOrProtocol === undefined ? lookUpExternalName(service) : 'noName';
  const host = portLabel === undefined ? hostOrProtocol : undefined;
  const port =
    portLabel === undefined
      ? undefined
      : { name: stripUnderscore(portLabel), protocol: stripUnderscore(hostOrProtocol) };
  const isHeadless = service.spec?.clusterIP === 'None';
  const targets =
    isHeadless || host !== undefined
      ? objects
          .slicesOf(namespace, name)
          .flatMap((slice) => sliceTargets(slice, { host, port }, [name, namespace]))
      : clusterIpTargets(service, port, [name, namespace]);
  return targets.length === 0 ? 'noName' : { targets };
}

interface PortName {
  readonly name: string;
  readonly protocol: string;
}

/** Strips the leading `_` of a port or protocol label. As in CoreDNS, it is optional. */
function stripUnderscore(label = ''): string {
  return label.replace(/^_/, '');
}

function matchesPort(
  port: { name?: string; protocol?: string },
  requestedPort: PortName | undefined,
): boolean {
  return (
    requestedPort === undefined ||
    (requestedPort.name !== '' &&
      port.name === requestedPort.name &&
      (port.protocol ?? 'TCP').toLowerCase() === requestedPort.protocol)
  );
}

function lookUpExternalName({ spec }: Service): LookupResult {
  const address = normalizeDomain(spec?.externalName ?? '');
  return address === undefined ? 'noName' : { targets: [{ labels: [], address, port: 0 }] };
}

/**
 * Normalizes a domain name. Returns undefined for an IP address or an invalid DNS name, which get no records,
 * as in CoreDNS.
 */
function normalizeDomain(text: string): string | undefined {
  const name = text.toLowerCase().replace(/\.$/, '');
  const hasValidLabels = name.split('.').every((label) => label !== '' && label.length <= labelLengthMax);
  return hasValidLabels && isIP(name) === 0 ? name : undefined;
}

function clusterIpTargets(
  service: Service,
  requestedPort: PortName | undefined,
  labels: readonly string[],
): Target[] {
  return (service.spec?.ports ?? [])
    .filter((port) => matchesPort(port, requestedPort))
    .flatMap(({ port }) => clusterIpsOf(service).map((address) => ({ labels, address, port })));
}

function sliceTargets(
  { endpoints = [], ports = [] }: EndpointSlice,
  filter: { readonly host: string | undefined; readonly port: PortName | undefined },
  serviceNameLabels: readonly string[],
): Target[] {
  // An invalid port becomes undefined, so it gets no SRV record. The API accepts any number as the port of a
  // slice, but a record has 16 bits for it.
  const portNumbers = ports
    .filter((port) => matchesPort(port, filter.port))
    .map(({ port }) => (port !== undefined && port >= 0 && port <= 65_535 ? port : undefined));
  // A headless Service may have no ports. Its endpoints still get address records.
  if (ports.length === 0 && filter.port === undefined) portNumbers.push(undefined);
  return endpoints.filter(isReady).flatMap((endpoint) =>
    endpoint.addresses.flatMap((text) => {
      const address = canonicalIp(text) ?? normalizeDomain(text);
      if (address === undefined) return [];
      const host = hostOf(endpoint, address);
      if (filter.host !== undefined && filter.host !== host) return [];
      return portNumbers.map((port) => ({ labels: [host, ...serviceNameLabels], address, port }));
    }),
  );
}

/**
 * publishNotReadyAddresses needs no handling here: the EndpointSlice already marks such endpoints as ready.
 * Hollow pods, which are only simulated, never count as ready, because a connection to their addresses could
 * leave the cluster.
 */
export function isReady(endpoint: Endpoint): boolean {
  return endpoint.conditions?.ready !== false && !isHollowEndpoint(endpoint);
}

/** An endpoint without a host name is named after its address, with dashes. */
export function hostOf({ hostname = '' }: Endpoint, address: string): string {
  return hostname === '' ? address.replaceAll(/[.:]/g, '-') : hostname.toLowerCase();
}
