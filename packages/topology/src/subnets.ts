// Clusters on one machine have different subnets of the loopback network.

/** The number of subnets. At most this many clusters on one machine can have distinct addresses. */
export const subnetCount = 31;

export function addressesInSubnet(subnet: number) {
  return {
    node: (nodeNumber: number) => `127.32.${subnet}.${nodeNumber}`,
    podCidr: (nodeNumber: number) => `127.${64 + subnet}.${nodeNumber}.0/24`,
    /** Contains the pod CIDRs of all nodes. */
    podRange: `127.${64 + subnet}.0.0/16`,
    serviceCidr: `127.${96 + subnet}.0.0/16`,
    kubernetesService: `127.${96 + subnet}.0.1`,
    loadBalancerCidr: `127.${160 + subnet}.0.0/16`,
    dnsService: `127.${96 + subnet}.0.10`,
    proxyCoordination: proxyCoordinationAddress(subnet),
  };
}

/** The address of a DNS server, behind the Service `kube-dns`. Ordinary users cannot listen on port 53. */
export function dnsAddress(subnet: number, index: number) {
  return { host: `127.32.${subnet}.${230 + index}`, port: 10_053 };
}

/**
 * The kube-proxies coordinate at this address, because they share the addresses of Services
 * (services/kube-proxy/README.md).
 */
export function proxyCoordinationAddress(subnet: number) {
  return { host: `127.32.${subnet}.255`, port: 29_998 };
}

/**
 * A cluster with nodes listens at this address as long as it runs, so that other clusters can tell that the
 * subnet is taken.
 */
export function subnetClaimAddress(subnet: number) {
  return { host: `127.32.${subnet}.255`, port: 29_999 };
}
