// Names that the kubelet and kube-proxy use for packet filtering with nftables.

/**
 * The type of the Node condition with which a kubelet reports whether its pods have a network of their own
 * that nftables can filter. kube-proxy then enforces NetworkPolicies between all pods of the node, and
 * otherwise only for Services.
 */
export const packetFilterCondition = 'NetworkPolicies';

/**
 * The nftables table with the policies of a node. Several nodes can share a machine, so the name includes the
 * node's pod CIDR.
 */
export function filterTableName(podCidr: string): string {
  return `kubelab_${podCidr.replace(/\/.*/, '')}`;
}

/**
 * The nftables table in which kube-proxy serves Services (`--proxy-mode nftables`). `nodeIp` is set where
 * several nodes share a machine's network.
 */
export function serviceTableName(nodeIp?: string): string {
  return nodeIp === undefined ? 'kube-proxy' : `kube-proxy_${nodeIp}`;
}

/**
 * kube-proxy injects network faults between pods with nftables tables, an interface and a routing table.
 * Returns the name that the tables and the interface share, and the routing table's number. `podCidr` is the
 * node's range of IPv4 addresses.
 */
export function faultNames(podCidr: string): { readonly name: string; readonly routeTable: string } {
  const networkNumber = podCidr.split(/[./]/, 4).reduce((sum, octet) => sum * 256 + Number(octet), 0);
  return { name: `klfault${networkNumber.toString(16).padStart(8, '0')}`, routeTable: String(networkNumber) };
}
