/** The values of `up --ip-families`. */
export const ipFamilyChoices = ['ipv4', 'ipv4,ipv6'] as const;
export type IpFamilies = (typeof ipFamilyChoices)[number];

/**
 * Returns the IPv6 addresses of a cluster. They are unique local ones (RFC 4193) from fd6b:7562:65SS::/48,
 * where SS is the cluster's subnet; 6b 75 62 65 is `kube` in ASCII.
 */
export function ipv6Addresses(subnet: number) {
  const prefix = `fd6b:7562:65${subnet.toString(16).padStart(2, '0')}`;
  return {
    range: `${prefix}::/48`,
    node: (node: number) => `${prefix}:${node.toString(16)}::1`,
    podCidr: (node: number) => `${prefix}:${node.toString(16)}::/64`,
    serviceCidr: `${prefix}:96::/112`,
    loadBalancerCidr: `${prefix}:97::/112`,
  };
}
