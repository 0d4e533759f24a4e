import {
  type ClusterLayout,
  type Instance,
  machineOf,
  portOf,
  type Settings,
  type Topology,
} from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { addressText, ports } from './addresses.js';
import { defaultPort } from './cluster-options.js';
import { portExpression } from './published-ports.js';

/** The IP ranges of a cluster in containers. They only exist in its nodes, so all clusters have the same. */
export const containerRanges = {
  podCidr: (node: number) => `10.244.${node}.0/24`,
  clusterCidr: '10.244.0.0/16',
  serviceCidr: '10.96.0.0/16',
  kubernetesService: '10.96.0.1',
  dnsService: '10.96.0.10',
  loadBalancerCidr: '10.97.0.0/16',
};

/** The service of docker-compose.yml that does for containers what `kubelab up` does for processes. */
export const supervisorContainer: Address = { host: 'supervisor', port: ports(defaultPort).supervisor.port };

/** The container that holds the network of a node. */
export const machineName = (node: number): string => `machine-${node}`;

/** `net` is the first three octets of the containers' network. */
export const machineIp = (net: string, node: number): string => `${net}.${100 + node}`;

/** Returns the fixed address that a component has in docker compose. */
export function fixedIp(net: string, instance: Instance): string {
  const { address } = instance.description.container;
  return address === 'machine'
    ? machineIp(net, machineOf(instance) ?? 0)
    : `${net}.${address + instance.index}`;
}

/** Returns the address at which other containers reach a port. Its host is the name of a service. */
export function containerAddress(instance: Instance, port: string): Address {
  const machine = machineOf(instance);
  return {
    host: machine === undefined ? instance.name : machineName(machine),
    port: portOf(instance.description, port).container,
  };
}

/** The differences between docker compose and Swarm. Values may be expressions that Docker replaces. */
export interface Orchestrator {
  /** The address of a component's container, as the component itself learns it. */
  ownIp(instance: Instance): string;
  /** The same for the components of a node. */
  nodeIp(node: number): string;
  readonly settings: Omit<Settings, 'volumeDirectory'>;
}

/** A cluster in containers: each has its keys in /pki and its data in /data. */
export function containerDeployment(
  topology: Topology,
  { ownIp, nodeIp, settings }: Orchestrator,
): ClusterLayout {
  const containerPort = (instance: Instance, port: string) => portOf(instance.description, port).container;
  return {
    topology,
    network: { ...containerRanges, mode: 'interface', nodeIp, dnsListen: () => '0.0.0.0:10053' },
    settings: { ...settings, volumeDirectory: '/data/volumes' },
    listen: (instance, port) => `0.0.0.0:${containerPort(instance, port)}`,
    address: (instance, port) => addressText(containerAddress(instance, port)),
    advertised: (instance, port) => `${ownIp(instance)}:${containerPort(instance, port)}`,
    containerIp: ownIp,
    dataDirectory: () => '/data',
    pki: '/pki',
  };
}

/** The first three octets of the containers' addresses. */
export const netExpression = `\${KUBELAB_NET:-172.30.64}`;

/** A cluster in docker compose. `settings` are the user's; the peer files do not depend on them. */
export function composeDeployment(
  topology: Topology,
  settings: Orchestrator['settings'] = {},
): ClusterLayout {
  const inContainers = containerDeployment(topology, {
    ownIp: (instance) => fixedIp(netExpression, instance),
    nodeIp: (node) => machineIp(netExpression, node),
    settings: { ...settings, containerSupervisor: addressText(supervisorContainer) },
  });
  return { ...inContainers, peersIn: 'file', published: (port) => `127.0.0.1:${portExpression(port)}` };
}
