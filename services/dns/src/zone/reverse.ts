import { formatIp } from '@kubelab/api';
import { type ClusterObjects, canonicalIp, parseQueriedIp, serviceNameLabel } from './objects.js';
import { hostOf, isReady } from './targets.js';

/**
 * Returns the address of a name such as `3.2.1.10.in-addr.arpa`, or undefined if the name is not a reverse
 * name.
 */
export function parseReverseName(labels: readonly string[]): string | undefined {
  const parts = labels.slice(0, -2).toReversed();
  const [kind, root] = labels.slice(-2);
  if (root !== 'arpa') return undefined;
  if (kind === 'in-addr') return parts.length === 4 ? parseQueriedIp(parts.join('.')) : undefined;
  const isIpv6 = kind === 'ip6' && parts.length === 32 && parts.every((part) => /^[0-9a-f]$/.test(part));
  return isIpv6 ? formatIp({ version: 6, bits: BigInt(`0x${parts.join('')}`) }) : undefined;
}

/**
 * Returns the names for a PTR response, as the labels in front of `svc`: `[service, namespace]` for a
 * ClusterIP, or `[host, service, namespace]` for each ready endpoint with this address.
 */
export function findPtrNames(objects: ClusterObjects, address: string): readonly (readonly string[])[] {
  const services = objects.servicesWithIp(address);
  if (services.length > 0) return services.map(({ metadata: { name, namespace = '' } }) => [name, namespace]);
  const names = objects.slicesWithIp(address).flatMap(({ metadata, endpoints = [] }) => {
    const service = metadata.labels?.[serviceNameLabel];
    if (service === undefined) return [];
    return endpoints
      .filter(
        (endpoint) =>
          isReady(endpoint) &&
          endpoint.addresses.some((endpointAddress) => canonicalIp(endpointAddress) === address),
      )
      .map((endpoint) => [hostOf(endpoint, address), service, metadata.namespace ?? '']);
  });
  return [...new Map(names.map((name) => [name.join('.'), name])).values()];
}
