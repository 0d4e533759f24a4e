import { type Cidr, parseCidr, type Service, standardIp } from '@kubelab/api';

export interface NodeAddresses {
  /** With `loopback`, all nodes share one machine's network. With `interface`, each node has its own. */
  readonly network: 'loopback' | 'interface';
  /** The node's InternalIP. */
  readonly nodeIp: string;
  /** The node's second InternalIP, in a cluster with both IP families. */
  readonly nodeIpv6?: string | undefined;
  readonly proxyMode?: 'userspace' | 'nftables' | undefined;
}

/** The addresses of a node at which NodePorts and hostPorts are served. */
export interface NodeHosts {
  readonly tcp: readonly string[];
  /**
   * Specific addresses for UDP. A wildcard socket does not learn a datagram's destination, so it might reply
   * from the wrong address.
   */
  readonly udp: readonly string[];
  /**
   * The node's InternalIPs. Unlike loopback and wildcard addresses, they are never shared with other nodes.
   */
  readonly internalIps: readonly string[];
  /** The addresses at which health checks of load balancers are served. */
  readonly health: readonly string[];
}

export function nodeHosts({ network, nodeIp, nodeIpv6, proxyMode }: NodeAddresses): NodeHosts {
  const isDualStack = nodeIpv6 !== undefined;
  const internalIps = isDualStack ? [nodeIp, nodeIpv6] : [nodeIp];
  const udp = [...internalIps, '127.0.0.1', ...(isDualStack ? ['::1'] : [])];
  const bindsEachAddress = network === 'loopback' || proxyMode === 'nftables';
  const wildcards = ['0.0.0.0', ...(isDualStack ? ['::'] : [])];
  return {
    internalIps,
    udp,
    tcp: bindsEachAddress ? udp : wildcards,
    health: network === 'loopback' ? internalIps : wildcards,
  };
}

export function hostCidrs(hosts: readonly string[]): Cidr[] {
  return hosts.flatMap((host) => parseCidr(`${host}/${host.includes(':') ? 128 : 32}`) ?? []);
}

/**
 * Returns the IPv6 addresses of Services, which must be added to an interface before a process can listen
 * there. IPv4 does not need that: 127.0.0.0/8 is always local, and a route makes other ranges local.
 */
export function ipv6AddressesOf(services: readonly Service[]): string[] {
  return services.flatMap(({ spec, status }) => {
    const loadBalancerIps = (status?.loadBalancer?.ingress ?? []).map(({ ip = '' }) => ip);
    return [...(spec?.clusterIPs ?? []), ...loadBalancerIps].filter((address) => address.includes(':'));
  });
}

/** Returns the external IPs and load balancer IPs that may not be local on the loopback network. */
export function externalAddressesOf(services: readonly Service[]): Set<string> {
  const addresses = services.flatMap(({ spec, status }) => {
    const loadBalancerIps = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip || []);
    // kube-proxy assigns the IPv6 addresses of load balancers: see ipv6AddressesOf().
    return [...(spec?.externalIPs ?? []), ...loadBalancerIps.filter((address) => !address.includes(':'))];
  });
  return new Set(addresses.map(standardIp).filter((address) => !address.startsWith('127.')));
}
