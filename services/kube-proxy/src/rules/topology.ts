import { type Cidr, type EndpointSlice, type Node, parseCidr, type Service } from '@kubelab/api';
import type { NodeTopology } from './endpoints.js';

const zoneLabel = 'topology.kubernetes.io/zone';

/**
 * A node's name and zone, with its pod CIDRs in `sources`. Used to choose endpoints by the node that a client
 * runs on.
 */
export interface ClientTopology extends NodeTopology {
  readonly sources: readonly Cidr[];
}

export function topologyOf(node: Node): ClientTopology {
  const { name, labels } = node.metadata;
  const { podCIDR = '', podCIDRs = [podCIDR] } = node.spec ?? {};
  const sources = podCIDRs.flatMap((text) => parseCidr(text) ?? []);
  return { nodeName: name, zone: labels?.[zoneLabel], sources };
}

/** Whether internalTrafficPolicy is Local. The endpoints then depend on the client's node. */
export function hasLocalTrafficPolicy({ spec }: Service): boolean {
  return spec?.internalTrafficPolicy === 'Local';
}

export function hasHints({ endpoints }: EndpointSlice): boolean {
  return endpoints?.some(({ hints }) => hints !== undefined) ?? false;
}

/** Returns a predicate for the externalIPs that a node serves. It excludes the addresses of other nodes. */
export function externalIpFilter(nodes: readonly Node[], nodeName: string): (address: string) => boolean {
  const otherNodes = nodes.filter(({ metadata }) => metadata.name !== nodeName);
  const otherNodeAddresses = new Set(
    otherNodes.flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address)),
  );
  return (address) => !otherNodeAddresses.has(address);
}
