import { isIP } from '@kubelab/api';
import { allowed, type PolicyIndex, type Protocol, type Verdict } from '@kubelab/network-policy';
import type { SocketAddress, SocketOwners } from './socket-owners.adapter.js';

/** A connection from a client to a Service, with the endpoint that was chosen for it. */
export interface ProxiedConnection {
  readonly client: SocketAddress;
  /** The address that the client connected to. */
  readonly service: SocketAddress;
  readonly backend: { readonly host: string; readonly port: number };
  readonly protocol: Protocol;
}

/**
 * Decides whether NetworkPolicies allow the proxy to forward a connection. It calls `connection` only if
 * there are policies, because reading the addresses costs system calls. It writes the verdict to `trace`.
 */
export type PolicyCheck = (
  connection: () => ProxiedConnection,
  trace?: { policy: string | undefined },
) => boolean;

/** How to identify a client that connects from a local address of this machine instead of a pod IP. */
export interface LocalClients {
  /** Finds the pod whose process owns the client socket. */
  readonly socketOwners?: Pick<SocketOwners, 'findPodAddress'>;
  /**
   * This node's addresses. Set only if every local process belongs to this node, which requires pod network
   * namespaces and one node per machine.
   */
  readonly nodeIps?: readonly string[] | undefined;
}

/**
 * Whether the client is a process on this machine. Such a client connects from the destination address or
 * from a loopback address.
 */
export function isLocalClient({ client, service }: Pick<ProxiedConnection, 'client' | 'service'>): boolean {
  return client.address === service.address || client.address.startsWith('127.') || client.address === '::1';
}

/**
 * Applies the NetworkPolicies to a proxied connection. The endpoint only sees the proxy's address, so only
 * the proxy can check the connection. A node always reaches its own pods. Returns undefined if no policy
 * applies, or if a local client cannot be matched to a pod.
 */
export function evaluatePolicies(
  index: PolicyIndex,
  { client, service, backend, protocol }: ProxiedConnection,
  { socketOwners, nodeIps }: LocalClients = {},
): Verdict | undefined {
  const target = { ...index.targetAt(backend.host, backend.port), protocol };
  // A party is either a pod or, if no pod has the address, the plain address.
  const from = index.partyAt(client.address);
  if ('pod' in from || !isLocalClient({ client, service })) return allowed(index, { from, ...target });
  const nodeIp = nodeIps?.find((address) => isIP(address) === isIP(backend.host));
  if (nodeIp !== undefined) return allowed(index, { from: { address: nodeIp }, ...target });
  // Look up the client's process only if the result can change the verdict.
  const isIsolated = 'pod' in target.to && index.policiesSelecting(target.to.pod, 'ingress').length > 0;
  if (!isIsolated && !index.isolatesEgress) return undefined;
  const address = socketOwners?.findPodAddress({ client, service, protocol });
  const pod = address === undefined ? undefined : index.partyAt(address);
  return pod === undefined || 'address' in pod ? undefined : allowed(index, { from: pod, ...target });
}
