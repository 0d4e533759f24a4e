import { hostNodeOf, type Instance, instancesOf, machineName, type Topology } from '@kubelab/topology';
import { topologyOf } from '../cluster/cluster-options.js';

/** The number of Docker hosts ("machines") in the Swarm. */
const machineCount = 3;

/** Returns the topology that a cluster in containers has in Swarm. */
export function toSwarmTopology(topology: Topology): Topology {
  // No NodePorts: Swarm would publish them on all networks, and Services may have no authentication.
  return { ...topology, machines: machineCount, nodePorts: undefined };
}

/** The topology of the Docker Swarm stack. Each machine runs one Kubernetes node. */
export const swarmTopology: Topology = toSwarmTopology(topologyOf({ nodes: machineCount, containers: true }));

/**
 * The size of the overlay network. Each task and each machine needs an address, including replacement tasks
 * that wait for a failed machine.
 */
export const swarmPrefixLength = 26;

/** Returns the assignable addresses: all except the network, gateway and broadcast addresses. */
export function swarmAddresses(networkPrefix: string): string[] {
  return Array.from({ length: 2 ** (32 - swarmPrefixLength) - 3 }, (_, at) => `${networkPrefix}.${at + 2}`);
}

/** A service of the stack, which has one container. */
export interface SwarmContainer {
  readonly name: string;
  /**
   * The number of the Swarm machine that runs the container, which is the value of the machine's `kubelab`
   * label.
   */
  readonly machine: number;
  /** The container exits when the first component exits. */
  readonly components: readonly [Instance, ...Instance[]];
}

/**
 * Returns the containers of the stack. The instances of a kind are on different machines. Their placement
 * does not depend on other kinds, because a volume cannot follow its container to another machine.
 */
export function swarmContainers(topology: Topology): SwarmContainer[] {
  const instances = instancesOf(topology);
  const instancesOn = (node: number | undefined) =>
    instances.filter((instance) => hostNodeOf(instance) === node);
  // Each component that belongs to no node gets a separate container. They are spread round-robin over the
  // machines.
  const standaloneContainers = instancesOn(undefined).map((instance): SwarmContainer => {
    const { firstSwarmMachine = 1 } = instance.description.container;
    const machine = ((firstSwarmMachine - 1 + instance.index) % machineCount) + 1;
    return { name: instance.name, machine, components: [instance] };
  });
  const nodeContainers = instances
    .filter(({ description }) => description.kind === 'kubelet')
    .map((kubelet): SwarmContainer => {
      const otherComponents = instancesOn(kubelet.index).filter((instance) => instance !== kubelet);
      return {
        name: machineName(kubelet.index),
        machine: kubelet.index,
        components: [kubelet, ...otherComponents],
      };
    });
  return [...standaloneContainers, ...nodeContainers];
}
