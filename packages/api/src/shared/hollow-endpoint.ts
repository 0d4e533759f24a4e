/**
 * Whether an endpoint is a pod of a hollow node. No network has its address (10.128.0.0 and above), so a
 * connection to it would leave the machine by the default route.
 */
export function isHollowEndpoint(endpoint: {
  readonly nodeName?: string | undefined;
  readonly addresses: readonly string[];
}): boolean {
  return /^hollow-\d+$/.test(endpoint.nodeName ?? '') && /^10\.1[2-6]\d\./.test(endpoint.addresses[0] ?? '');
}
