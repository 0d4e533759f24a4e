import type { Address } from '@kubelab/world';

/**
 * A rootless cluster is split into an inside and an outside. This mode is used with the namespace runtime if
 * the user is not root, or if the host network cannot support pods (placement.ts). The whole cluster
 * (supervisor, components, pods) runs inside namespaces of its own. `kubelab up` itself stays outside. It
 * owns the listening sockets of this machine and opens connections to other machines. If either side exits,
 * for whatever reason, the kernel kills everything inside.
 *
 * Both sides exchange these messages over Node's IPC channel. A `port` message also transfers a listening
 * socket.
 */

export const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/**
 * The path of kubelab's copy of unshare(1). It is used on Ubuntu, where a program needs an AppArmor profile
 * to make user namespaces (docs/tasks/runtimes.md).
 */
export const bundledUnsharePath = '/usr/local/lib/kubelab/unshare';

/** An address at which the cluster listens inside, and which is reachable at the same address outside. */
export interface PublishedAddress extends Address {
  readonly protocol: 'TCP' | 'UDP';
  /** For example `default/web`. Empty for the cluster's own components. */
  readonly service: string;
}

export type MessageToInside =
  /**
   * Comes with a listening socket (a bound one for UDP). The inside forwards its connections, or its
   * datagrams, to the same address.
   */
  | { readonly type: 'port'; readonly address: PublishedAddress }
  /** The address cannot be published. `code` is that of listen(2), such as EADDRINUSE or EACCES. */
  | { readonly type: 'refused'; readonly address: PublishedAddress; readonly code: string }
  /** Shuts the cluster down gracefully. */
  | { readonly type: 'shutdown' };

export type MessageToOutside =
  /** The supervisor runs. The outside may send sockets. */
  | { readonly type: 'started' }
  /** Requests a listening socket. The response is `port` or `refused`. */
  | { readonly type: 'publish'; readonly address: PublishedAddress };

/** For example `127.0.0.1:30053/UDP`. TCP addresses have no suffix. */
export const addressKey = ({ host, port, protocol }: PublishedAddress) =>
  `${host}:${port}${protocol === 'UDP' ? '/UDP' : ''}`;

/**
 * The limit of macOS and Linux for the path of a Unix socket, without the final zero byte. Node.js 20
 * truncates longer paths.
 */
const socketPathBytesMax = 103;

/**
 * Returns the Unix socket at which the outer process opens connections for kubelets and DNS servers.
 * Undefined if its path would be too long: those components then use the pods' route to other networks, if
 * there is one.
 */
export function egressSocketOf(dataDirectory: string): string | undefined {
  const path = `${dataDirectory}/egress`;
  return new TextEncoder().encode(path).length > socketPathBytesMax ? undefined : path;
}
