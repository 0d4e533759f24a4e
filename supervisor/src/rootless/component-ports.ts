import { ports } from '../cluster/addresses.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { components } from '../cluster/topology.js';
import type { PublishedAddress } from './contract.js';

/**
 * Returns the addresses of the cluster's components, which are the same in the cluster's network namespace
 * and on the host.
 */
export function componentAddresses(cluster: ClusterOptions): PublishedAddress[] {
  const supervisorPort = ports(cluster.port).supervisor.port;
  const allPorts = [...components(cluster).flatMap((spec) => spec.ports), supervisorPort];
  return allPorts.map((port) => ({ host: '127.0.0.1', port, protocol: 'TCP', service: '' }));
}

/**
 * Keeps the ports of a rootless cluster's components published on the host while components are added and
 * removed.
 */
export class ComponentPorts {
  readonly #publish: (address: PublishedAddress) => void;
  /**
   * For each requested port, a function that closes its socket. The value is undefined until the parent
   * process on the host has opened the socket and passed it to this process.
   */
  readonly #closersByPort: Map<number, (() => void) | undefined>;

  /**
   * Requests nothing for the initial components, because the host process publishes their addresses at
   * startup.
   */
  constructor(cluster: ClusterOptions, publish: (address: PublishedAddress) => void) {
    this.#publish = publish;
    this.#closersByPort = new Map(componentAddresses(cluster).map(({ port }) => [port, undefined]));
  }

  update(cluster: ClusterOptions): void {
    const desiredAddresses = componentAddresses(cluster);
    for (const [port, closeSocket] of this.#closersByPort) {
      if (desiredAddresses.some((address) => address.port === port)) continue;
      closeSocket?.();
      this.#closersByPort.delete(port);
    }
    for (const address of desiredAddresses.filter(({ port }) => !this.#closersByPort.has(port))) {
      this.#closersByPort.set(address.port, undefined);
      this.#publish(address);
    }
  }

  onPublished({ port }: PublishedAddress, closeSocket: () => void): void {
    if (this.#closersByPort.has(port)) this.#closersByPort.set(port, closeSocket);
    else closeSocket();
  }
}
