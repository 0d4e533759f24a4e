import { indexInCidr, parseCidr, parseIp } from '@kubelab/api';
import { addressAt } from './process/network.js';

/** The IPv6 addresses of a node, in a cluster with both IP families. */
export interface NodeIpv6Config {
  /** The node's second InternalIP. */
  readonly nodeIp: string;
  readonly podCidr: string;
}

/**
 * Returns the IPv6 address of a pod. It has the same offset in its range as the IPv4 address, so it needs no
 * separate allocation: 10.64.1.7 in 10.64.1.0/24 is fd00:1::7 in fd00:1::/64.
 */
export function podIpv6Address(ip: string, podCidr: string, ipv6: NodeIpv6Config): string | undefined {
  const [range, address] = [parseCidr(podCidr), parseIp(ip)];
  const index = range && address && indexInCidr(range, address);
  return index === undefined ? undefined : addressAt(ipv6.podCidr, index);
}
