import type { ComponentDescription, Port, Topology } from './contract.js';
import { type ComponentKind, descriptions } from './kinds.js';

/** One process or container of a cluster. */
export interface Instance {
  readonly name: string;
  /** The number at the end of its name. */
  readonly index: number;
  readonly description: ComponentDescription<ComponentKind>;
}

export const prefixOf = ({ kind, instancePrefix }: ComponentDescription): string => instancePrefix ?? kind;

export const nameOf = (description: ComponentDescription, index: number): string =>
  `${prefixOf(description)}-${index}`;

/** The folders in an instance's data directory in which users put their own files. */
export const inputFolders: readonly string[] = ['manifests', 'seccomp', 'exercises'];

/** Returns the numbers that the instances of a kind have, in ascending order. */
export function instanceNumbersOf(topology: Topology, description: ComponentDescription): readonly number[] {
  const explicitNumbers = topology.numbers?.[description.kind];
  if (explicitNumbers !== undefined) return explicitNumbers;
  const sequence = (count: number, first: number) => Array.from({ length: count }, (_, at) => first + at);
  const nodeNumbers = topology.numbers?.kubelet ?? sequence(topology.nodes, 1);
  if (description.perNode) return nodeNumbers;
  const count = description.instanceCount(topology);
  const sharesNodeNetwork = topology.containers === true && description.container.ipLastByte === 'machine';
  // Instance N shares the network of node N + 1, so its number follows from the node's number.
  return sharesNodeNetwork ? nodeNumbers.slice(0, count).map((node) => node - 1) : sequence(count, 0);
}

/**
 * Returns the instances of a cluster in the order of the kinds. The instances that belong to the same node
 * are adjacent.
 */
export function instancesOf(topology: Topology): Instance[] {
  const instances = descriptions.flatMap((description) =>
    instanceNumbersOf(topology, description).map((index) => ({
      name: nameOf(description, index),
      index,
      description,
    })),
  );
  const perNodeInstances = instances
    .filter(({ description }) => description.perNode)
    .sort((a, b) => a.index - b.index);
  return instances.map((instance) =>
    instance.description.perNode ? (perNodeInstances.shift() ?? instance) : instance,
  );
}

/** Returns the instance with this name, or undefined if no cluster has a component with such a name. */
export function parseInstanceName(name: string): Instance | undefined {
  const [, prefix, index] = /^(.+)-(\d+)$/.exec(name) ?? [];
  const description = descriptions.find((candidate) => prefixOf(candidate) === prefix);
  return description && { name, index: Number(index), description };
}

/** Returns the names of the instances that a node has: `node-1` and `kube-proxy-1` for node 1. */
export function instanceNamesOnNode(node: number): string[] {
  return descriptions.filter(({ perNode }) => perNode).map((kind) => nameOf(kind, node));
}

/**
 * Returns the number of the node whose network the instance's container shares, or undefined if the container
 * has a separate network.
 */
export function hostNodeOf({ index, description }: Instance): number | undefined {
  if (description.container.ipLastByte !== 'machine') return undefined;
  return description.perNode ? index : index + 1;
}

/** Throws if the component has no such port. */
export function portOf({ kind, ports }: ComponentDescription, name: string): Port {
  const port = ports[name];
  if (port === undefined) throw new Error(`${kind} has no port '${name}'`);
  return port;
}

/** Returns the number of a port on 127.0.0.1, in a cluster whose first port is `clusterPort`. */
export function localPort({ index, description }: Instance, name: string, clusterPort: number): number {
  const { hostPortOffset, hostPortStep = 1 } = portOf(description, name);
  return clusterPort + hostPortOffset + index * hostPortStep;
}
