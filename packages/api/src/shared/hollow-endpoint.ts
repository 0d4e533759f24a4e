/**
 * Whether an endpoint is a pod on a hollow node, a simulated node that runs no containers. Such pod IPs
 * (10.128.0.0 and above) exist on no local network, so a connection would leave the machine through the
 * default route.
 */
export function isHollowEndpoint(endpoint: {
  readonly nodeName?: string | undefined;
  readonly addresses: readonly string[];
}): boolean {
  return /^hollow-\d+$/.test(endpoint.nodeName ?? '') && /^10\.1[2-6]\d\./.test(endpoint.addresses[0] ?? '');
}
