import { containsCidr, hasForeignKubelet, type Node, parseCidr } from '@kubelab/api';
import { type ClusterOptions, containerRanges, networkOf } from '@kubelab/supervisor/cluster';

/** The cluster addresses that an external node needs in order to join the cluster. */
export interface JoinNetwork {
  /** HOST:PORT of the API. */
  readonly endpoint: string;
  /** The pod CIDR of the whole cluster: a /16. */
  readonly podRange: string;
  /**
   * The upper half of `podRange`, from which joined nodes get their pod CIDRs. kubelab's own nodes use the
   * lower half.
   */
  readonly joinedPodRange: string;
  readonly serviceCidr: string;
  readonly dnsService: string;
  /** The address of the machine that runs the pods of all of kubelab's nodes, if there is one. */
  readonly gateway?: string | undefined;
  /** In docker compose, the lower half of `podRange`. */
  readonly composePodRange?: string;
  /** Set unless load balancers have loopback addresses. */
  readonly loadBalancerCidr?: string;
}

const upperHalf = (range: string) => `${range.split('.', 2).join('.')}.128.0/17`;

/**
 * Returns the addresses of a cluster whose components run as host processes. `address` is the advertised IP
 * address.
 */
export function hostJoinNetwork(cluster: ClusterOptions, address: string): JoinNetwork {
  const { serviceCidr, dnsService } = networkOf(cluster);
  // Always uses the namespace runtime's range, because other machines cannot use loopback addresses.
  const { podRange } = networkOf({ port: cluster.port, runtime: 'namespace' });
  const gateway = cluster.runtime === 'namespace' ? address : undefined;
  const endpoint = `${address}:${cluster.port}`;
  return { endpoint, podRange, joinedPodRange: upperHalf(podRange), serviceCidr, dnsService, gateway };
}

/** `endpoint` is the address of the apiservers' load balancer (endpoint-0) in the Docker network. */
export function composeJoinNetwork(endpoint: string): JoinNetwork {
  const { clusterCidr: podRange, serviceCidr, dnsService, loadBalancerCidr } = containerRanges;
  const composePodRange = podRange.replace('/16', '/17');
  return {
    endpoint,
    podRange,
    joinedPodRange: upperHalf(podRange),
    composePodRange,
    serviceCidr,
    loadBalancerCidr,
    dnsService,
  };
}

/**
 * Returns the commands that let a new node reach the pods of `nodes`, and let its own pods reach other
 * networks.
 */
export function networkCommands(
  { podRange, serviceCidr, loadBalancerCidr, gateway, composePodRange }: JoinNetwork,
  nodes: readonly Node[],
): string[] {
  const routes = nodes.flatMap((node) => {
    const cidr = node.spec?.podCIDR ?? '';
    const nodeIp = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
    // Validate these values: nodes report them, and they end up in commands that root runs.
    const isValid = containsRange(podRange, cidr) && parseCidr(`${nodeIp}/32`)?.address.version === 4;
    return isValid && (gateway === undefined || hasForeignKubelet(node)) ? [`${cidr} via ${nodeIp}`] : [];
  });
  const serviceRanges = loadBalancerCidr === undefined ? serviceCidr : `${serviceCidr},${loadBalancerCidr}`;
  return [
    ...(gateway === undefined ? [`ip route replace unreachable ${podRange}`] : []),
    // Reject only the packets to Service IPs that kube-proxy has not translated. An unreachable route would
    // block all Service traffic.
    ...['OUTPUT', 'FORWARD'].map((chain) => `iptables -I ${chain} -d ${serviceRanges} ! -o lo -j REJECT`),
    ...(composePodRange === undefined ? [] : [ttlLimitCommand(composePodRange)]),
    'sysctl -w net.ipv4.ip_forward=1',
    ...[...(gateway === undefined ? [] : [`${podRange} via ${gateway}`]), ...routes].map(
      (route) => `ip route replace ${route}`,
    ),
    `iptables -t nat -A POSTROUTING -s ${podRange} ! -d ${podRange} -j MASQUERADE`,
  ];
}

/**
 * While a Compose node is starting, it would forward packets for its pods to its default route, out of the
 * cluster. A TTL of 1 makes that node drop them, until deploy/close-ranges.sh adds a rule that raises the TTL
 * on arrival. Both rules use nftables, so a kernel supports both or neither.
 */
function ttlLimitCommand(range: string): string {
  const chain = `chain leaving { type filter hook postrouting priority 200; ip daddr ${range} ip ttl set 1; }`;
  const warning = 'without nftables, packets for the pods of a node that starts can leave the cluster';
  return `nft 'table ip kubelab-hops { ${chain}; }' || echo '${warning}' >&2`;
}

function containsRange(range: string, cidr: string): boolean {
  const [outer, inner] = [range, cidr].map(parseCidr);
  return outer !== undefined && inner !== undefined && containsCidr(outer, inner);
}
