import { type EndpointSlice, formatIp, parseIp, type Service, standardIp } from '@kubelab/api';

/**
 * Looks up the API objects from which the DNS server derives its records. Callers must not modify the
 * results.
 */
export interface ClusterObjects {
  hasNamespace(name: string): boolean;
  service(namespace: string, name: string): Service | undefined;
  /** The EndpointSlices of a Service. */
  slicesOf(namespace: string, service: string): readonly EndpointSlice[];
  /** The Services with this ClusterIP (in the form of `canonicalIp`): normally at most one. */
  servicesWithIp(address: string): readonly Service[];
  /** The EndpointSlices with an endpoint at this address. */
  slicesWithIp(address: string): readonly EndpointSlice[];
}

export const serviceNameLabel = 'kubernetes.io/service-name';

/** Returns the canonical form of an IP address, for comparisons. Undefined if the text is not an address. */
export function canonicalIp(address: string): string | undefined {
  const parsed = parseIp(standardIp(address));
  return parsed === undefined ? undefined : formatIp(parsed);
}

/**
 * Like `canonicalIp`, for an address inside a queried name. Rejects IPv4 octets with leading zeros, which are
 * only accepted in stored objects.
 */
export function parseQueriedIp(text: string): string | undefined {
  return /(^|\.)0\d/.test(text) && text.includes('.') ? undefined : canonicalIp(text);
}

export function clusterIpsOf({ spec }: Service): readonly string[] {
  if (spec?.type === 'ExternalName') return [];
  const addresses = spec?.clusterIPs ?? [spec?.clusterIP ?? ''];
  return addresses.flatMap((address) => canonicalIp(address) ?? []);
}

export function endpointIpsOf({ endpoints = [] }: EndpointSlice): readonly string[] {
  return endpoints.flatMap(({ addresses }) => addresses.flatMap((address) => canonicalIp(address) ?? []));
}
