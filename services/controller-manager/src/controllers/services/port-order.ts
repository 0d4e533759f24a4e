import type { DiscoveryEndpointPort as Port } from '@kubelab/api';
import { md5 } from '@noble/hashes/legacy.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';

/** The fields of a port as Go prints them, for each kind. */
const goFieldFormatters = {
  Endpoints: ({ name, port, protocol }: Port) =>
    `Name:(string)${name} Port:(int32)${port} Protocol:(v1.Protocol)${protocol}`,
  EndpointSlice: ({ name, port, protocol }: Port) =>
    `Name:(*string)${name} Protocol:(*v1.Protocol)${protocol} Port:(*int32)${port}`,
};

/**
 * Sorts the ports of Endpoints or an EndpointSlice by the same hash as Kubernetes. A client that wrongly
 * relies on the Service's port order then fails on kubelab as it would on Kubernetes.
 */
export function sortPortsByHash<T extends Port>(
  kind: keyof typeof goFieldFormatters,
  ports: readonly T[],
): T[] {
  if (ports.length < 2) return [...ports];
  const formatLikeGo = (port: T) =>
    `(v1.EndpointPort){${goFieldFormatters[kind](port)} AppProtocol:(*string)${port.appProtocol ?? '<nil>'}}`;
  return ports
    .map((port) => ({ port, hash: bytesToHex(md5(utf8ToBytes(formatLikeGo(port)))) }))
    .sort((a, b) => (a.hash < b.hash ? -1 : 1))
    .map(({ port }) => port);
}
