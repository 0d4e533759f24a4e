import { type Instance, localPort, portOf, rangeText, type Topology } from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { local } from './addresses.js';
import { type ClusterOptions, defaultPort } from './cluster-options.js';

/*
 * docker compose publishes each port with the number that it has in the default cluster of `kubelab up`.
 * Compose files cannot do arithmetic, so ports are shifted by setting the first digit of a five-digit port:
 * with KUBELAB_PORT_PREFIX=2, 6443 becomes 26443, and 30080 becomes 20080.
 */

/**
 * Returns the Compose expression for a host port. `variable` names an environment variable that overrides
 * only this port.
 */
export function portExpression(port: number, variable?: string): string {
  const digits = String(port);
  if (digits.length === 5) return `\${KUBELAB_PORT_PREFIX:-${digits[0]}}${digits.slice(1)}`;
  return `\${KUBELAB_PORT_PREFIX:-}${variable === undefined ? digits : `\${${variable}:-${digits}}`}`;
}

/**
 * Maps a default port number to the host port that Docker Compose publishes, like `portExpression`.
 * Without Compose, returns the port unchanged.
 */
export function publishedPort({ published }: Pick<ClusterOptions, 'published'>, port: number): number {
  if (published === undefined || published.prefix === '') return published?.ports[port] ?? port;
  return published.ports[port] ?? Number(`${published.prefix}${String(port).slice(-4)}`);
}

/** Returns the address at which programs on the host reach a component's named port. */
export function addressFromHost(cluster: ClusterOptions, instance: Instance, portName: string): Address {
  const { published } = cluster;
  if (published === undefined) return local(localPort(instance, portName, cluster.port));
  const port = publishedPort(cluster, localPort(instance, portName, defaultPort));
  return portOf(instance.description, portName).isExposed ? { host: published.address, port } : local(port);
}

/** The Compose expression for the host address at which the API and the dashboard are published. */
export const addressExpression = `\${KUBELAB_ADDRESS:-127.0.0.1}`;

/**
 * Returns the Compose `ports` entries for a component's container, or for the node container whose network it
 * shares.
 */
export function publishedPorts(instance: Instance, topology: Topology): string[] {
  const namedPortEntries = Object.keys(instance.description.ports).map((portName) => {
    const { containerPort, isExposed, envVariable } = portOf(instance.description, portName);
    const port = portExpression(localPort(instance, portName, defaultPort), envVariable);
    return `${isExposed ? addressExpression : '127.0.0.1'}:${port}:${containerPort}`;
  });
  // Services may have no authentication, so KUBELAB_ADDRESS does not expose them to a network.
  const rangeEntries = (instance.description.container.publishedPorts?.(topology) ?? []).map(
    (range) => `127.0.0.1:${rangeText(range, portExpression)}:${rangeText(range)}`,
  );
  return [...namedPortEntries, ...rangeEntries];
}
