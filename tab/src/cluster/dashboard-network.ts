import {
  type Connection,
  createInProcessNetwork,
  type Listener,
  type ListenOptions,
  type Network,
  realTimers,
} from '@kubelab/world';

/**
 * The name of the dashboard's server. The history service accepts queries from this name on behalf of the
 * user.
 */
export const dashboardName = 'dashboard-0';

interface Host {
  readonly listeners: Promise<Listener>[];
  /** Set while the host is paused: the connections whose messages it has missed. */
  connectionsWithLoss: Set<Connection> | undefined;
}

/**
 * A second network, outside of the simulation, on which the dashboard's server queries the components. This
 * network uses neither virtual time nor random numbers, so it works while the simulation is paused and does
 * not affect the simulation.
 */
export class DashboardNetwork {
  readonly network: Network = createInProcessNetwork(realTimers);
  readonly #hosts = new Map<string, Host>();

  /** Makes a simulated host's listener reachable on this network too. */
  expose(hostName: string, options: ListenOptions): void {
    const host = this.#hosts.get(hostName) ?? { listeners: [], connectionsWithLoss: undefined };
    this.#hosts.set(hostName, host);
    const accept = (connection: Connection) => options.accept(dropMessagesWhilePaused(host, connection));
    host.listeners.push(this.network.listen({ ...options, accept }));
  }

  pause(hostName: string): void {
    const host = this.#hosts.get(hostName);
    if (host !== undefined) host.connectionsWithLoss ??= new Set();
  }

  resume(hostName: string): void {
    const host = this.#hosts.get(hostName);
    if (host?.connectionsWithLoss === undefined) return;
    for (const connection of host.connectionsWithLoss)
      connection.close(1001, 'messages were lost during a pause');
    host.connectionsWithLoss = undefined;
  }

  crash(hostName: string): void {
    this.pause(hostName);
    for (const pendingListener of this.#hosts.get(hostName)?.listeners ?? [])
      void pendingListener.then((listener) => listener.close());
    this.#hosts.delete(hostName);
  }
}

function dropMessagesWhilePaused(host: Host, connection: Connection): Connection {
  return {
    peer: connection.peer,
    remote: connection.remote,
    get bufferedBytes() {
      return connection.bufferedBytes;
    },
    send: (parts) => connection.send(parts),
    close: (code, reason) => connection.close(code, reason),
    start: (handlers) =>
      connection.start({
        ...handlers,
        message: (data) =>
          host.connectionsWithLoss === undefined
            ? handlers.message(data)
            : host.connectionsWithLoss.add(connection),
      }),
  };
}
