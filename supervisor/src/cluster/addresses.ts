import {
  addressesInSubnet,
  descriptionOf,
  portOf,
  proxyCoordinationAddress,
  subnetCount,
} from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { type ClusterOptions, defaultPort, portSpan } from './cluster-options.js';
import { ipv6Addresses } from './ip-families.js';

/**
 * The offset of the supervisor's port from the cluster's base port. The offsets of components are in their
 * descriptions (packages/topology).
 */
const supervisorPortOffset = 52;

export const local = (port: number): Address => ({ host: '127.0.0.1', port });

export const addressText = ({ host, port }: Address): string => `${host}:${port}`;

/** Returns the local addresses of the API endpoint, the supervisor and the dashboard. */
export function ports(port: number) {
  const addressOf = (kind: string, name: string) =>
    local(port + portOf(descriptionOf(kind), name).hostPortOffset);
  return {
    endpoint: addressOf('endpoint', 'api'),
    supervisor: local(port + supervisorPortOffset),
    dashboardSecure: addressOf('dashboard', 'secure'),
  };
}

/**
 * Returns the node, pod and Service addresses on the loopback network. They depend on the port, so clusters
 * with different ports can run on one machine. With the default port, the addresses begin with 127.32, 127.64
 * or 127.96.
 */
export function loopbackAddresses(port: number) {
  return addressesInSubnet(subnetOf(port));
}

/**
 * Returns the addresses for pods with their own network. Such pods reach this machine through their node's
 * interface, never at its loopback address.
 */
function bridgedAddresses(port: number) {
  const subnet = subnetOf(port);
  return {
    node: (node: number) => `10.${64 + subnet}.${node}.1`,
    podCidr: (node: number) => `10.${64 + subnet}.${node}.0/24`,
    podRange: `10.${64 + subnet}.0.0/16`,
    serviceCidr: `10.${96 + subnet}.0.0/16`,
    kubernetesService: `10.${96 + subnet}.0.1`,
    // Load balancers get addresses of this machine, so that users can reach them.
    loadBalancerCidr: addressesInSubnet(subnet).loadBalancerCidr,
    dnsService: `10.${96 + subnet}.0.10`,
    proxyCoordination: proxyCoordinationAddress(subnet),
  };
}

/** Returns the addresses of routable DNS servers: the part of the pods' range that no node has. */
export function routableDnsAddresses(port: number) {
  const prefix = `10.${64 + subnetOf(port)}.0`;
  return { range: `${prefix}.0/24`, host: (index: number) => `${prefix}.${230 + index}` };
}

/** Returns the node, pod and Service addresses of a cluster. */
export function networkOf({ port, runtime }: Pick<ClusterOptions, 'port' | 'runtime'>) {
  return runtime === 'namespace' ? bridgedAddresses(port) : loopbackAddresses(port);
}

/** Returns the ranges of pods and Services whose packets a machine would send to its default route. */
export function routedRanges(cluster: ClusterOptions): string[] {
  if (cluster.runtime !== 'namespace') return [];
  const { podRange, serviceCidr } = bridgedAddresses(cluster.port);
  return withIpv6IfDualStack(cluster, `${podRange},${serviceCidr}`, ({ range }) => range).split(',');
}

/** Returns the fewest ranges that cover the pods of hollow nodes. Each node has a /24 from 10.128.0.0 on. */
export function hollowPodRanges({ hollowNodes }: Pick<ClusterOptions, 'hollowNodes'>): string[] {
  const ranges: string[] = [];
  for (let firstNode = 0; firstNode < hollowNodes; ) {
    const bits = Math.floor(Math.log2(hollowNodes - firstNode));
    ranges.push(`10.${128 + Math.floor(firstNode / 256)}.${firstNode % 256}.0/${24 - bits}`);
    firstNode += 2 ** bits;
  }
  return ranges;
}

type Ipv6Addresses = ReturnType<typeof ipv6Addresses>;

/** Returns an address or range, followed by its IPv6 counterpart if the cluster has both families. */
export function withIpv6IfDualStack(
  { port, ipFamilies }: ClusterOptions,
  ipv4: string,
  selectIpv6: (addresses: Ipv6Addresses) => string,
): string {
  return ipFamilies === 'ipv4,ipv6' ? `${ipv4},${selectIpv6(ipv6Addresses(subnetOf(port)))}` : ipv4;
}

/** Returns the index of the subnet that a cluster with this base port uses. The default port gives 0. */
export function subnetOf(port: number): number {
  const portBlockOf = (basePort: number) => Math.floor(basePort / (portSpan + 1));
  return (((portBlockOf(port) - portBlockOf(defaultPort)) % subnetCount) + subnetCount) % subnetCount;
}
