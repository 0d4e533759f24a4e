import {
  type ClusterLayout,
  fixedIp,
  hostNodeOf,
  type Instance,
  machineIp,
  machineName,
  portOf,
  type Settings,
  type Topology,
} from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { addressText, ports } from './addresses.js';
import { defaultPort } from './cluster-options.js';
import { portExpression } from './published-ports.js';

/**
 * The IP ranges of a cluster in containers. The ranges are only visible inside the node containers, so all
 * clusters use the same ranges.
 */
export const containerRanges = {
  podCidr: (node: number) => `10.244.${node}.0/24`,
  clusterCidr: '10.244.0.0/16',
  serviceCidr: '10.96.0.0/16',
  kubernetesService: '10.96.0.1',
  dnsService: '10.96.0.10',
  loadBalancerCidr: '10.97.0.0/16',
};

/** The address of the Compose service that supervises the component containers. */
export const supervisorContainerAddress: Address = {
  host: 'supervisor',
  port: ports(defaultPort).supervisor.port,
};

/** Returns the address at which other containers reach a port. Its host is the name of a Docker service. */
export function containerAddress(instance: Instance, port: string): Address {
  const machineNumber = hostNodeOf(instance);
  return {
    host: machineNumber === undefined ? instance.name : machineName(machineNumber),
    port: portOf(instance.description, port).containerPort,
  };
}

/** The differences between docker compose and Swarm. Values may be expressions that Docker replaces. */
export interface Orchestrator {
  /** The IP address of a component's container, which the component advertises to its peers. */
  containerIp(instance: Instance): string;
  /** The IP address that the components of a node share. */
  nodeIp(node: number): string;
  readonly settings: Omit<Settings, 'volumeDirectory'>;
}

/**
 * Returns the layout of a cluster in containers. Each container has its keys in /pki and its data in /data.
 */
export function containerLayoutOf(
  topology: Topology,
  { containerIp, nodeIp, settings }: Orchestrator,
): ClusterLayout {
  const containerPort = (instance: Instance, port: string) =>
    portOf(instance.description, port).containerPort;
  return {
    topology,
    network: { ...containerRanges, mode: 'interface', nodeIp, dnsListen: () => '0.0.0.0:10053' },
    settings: { ...settings, volumeDirectory: '/data/volumes' },
    listen: (instance, port) => `0.0.0.0:${containerPort(instance, port)}`,
    address: (instance, port) => addressText(containerAddress(instance, port)),
    advertised: (instance, port) => `${containerIp(instance)}:${containerPort(instance, port)}`,
    containerIp,
    dataDirectory: () => '/data',
    pkiDirectory: '/pki',
  };
}

/** The Compose expression for the first three octets of the containers' addresses. */
export const networkPrefixExpression = `\${KUBELAB_NET:-172.30.64}`;

/**
 * Returns the layout of a Docker Compose cluster. Callers that only need the components' addresses can omit
 * the user's `settings`.
 */
export function composeLayoutOf(topology: Topology, settings: Orchestrator['settings'] = {}): ClusterLayout {
  const containerLayout = containerLayoutOf(topology, {
    containerIp: (instance) => fixedIp(networkPrefixExpression, instance),
    nodeIp: (node) => machineIp(networkPrefixExpression, node),
    settings: { ...settings, containerSupervisor: addressText(supervisorContainerAddress) },
  });
  return {
    ...containerLayout,
    peerFlagsMode: 'file',
    published: (port) => `127.0.0.1:${portExpression(port)}`,
  };
}
