import { faultNames, filterTableName, serviceTableName } from '@kubelab/network-policy';
import type { World } from '@kubelab/world';
import { gatewayOf } from '../../process/network.js';
import { runScriptFile } from '../shell.js';
import { attachPodIpv6, removeIpv6, setUpIpv6 } from './pod-network-ipv6.js';

/** The network configuration of a node's pods. It is stored on disk as part of NodeFile. */
export interface PodNetwork {
  /** The name of the node's own interface, 11 characters. */
  readonly name: string;
  readonly podCidr: string;
  /**
   * The CIDR of Services if the kube-proxies of this machine listen on loopback, or '' if
   * they have addresses of their own.
   */
  readonly serviceCidr: string;
  /**
   * The pod CIDR of the whole cluster, for nodes that have their own network. If it is omitted, such a node
   * cannot distinguish pod traffic from external traffic, and masquerades nothing.
   */
  readonly clusterCidr?: string | undefined;
  /** The range of the pods' IPv6 addresses, in a cluster with both families. */
  readonly ipv6Cidr?: string | undefined;
}

/**
 * Each node of a machine has its own route to the shared Service addresses. A distinct metric per node allows
 * removing just that node's route.
 */
const routeMetricOf = (podCidr: string) => String(1000 + Number(podCidr.split('.')[2] ?? '0'));
/** The pod CIDRs of a cluster's nodes on one machine share their first 16 bits (docs/reference/ports.md). */
const clusterCidrOf = ({ podCidr, serviceCidr, clusterCidr = '' }: PodNetwork) =>
  serviceCidr === '' ? clusterCidr : `${podCidr.split('.', 2).join('.')}.0.0/16`;
/** The address range of the pods of all clusters on one machine. */
const machinePodCidr = '10.64.0.0/10';
/** The destinations to which pods' traffic is not masqueraded, or undefined if masquerading is off. */
const nonMasqueradeCidrOf = ({ serviceCidr, clusterCidr }: PodNetwork) =>
  serviceCidr === '' ? clusterCidr : machinePodCidr;

const hexOctetsOf = (address: string) =>
  address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
/**
 * Names the host end of a veth pair after the pod's address, within the 15 characters that an interface may
 * have.
 */
const vethNameOf = (name: string, address: string) => `${name}${hexOctetsOf(address).slice(2).join('')}`;

/** Idempotent. */
export async function setUpPodNetwork(world: World, network: PodNetwork): Promise<void> {
  const { name, podCidr, serviceCidr } = network;
  const args = [
    name,
    gatewayOf(podCidr),
    podCidr,
    serviceCidr,
    routeMetricOf(podCidr),
    clusterCidrOf(network),
  ];
  await runScriptFile(world, 'network-up.sh', args, `network ${name}`);
  await ensureMasqueradeRule(world, network);
  if (network.ipv6Cidr !== undefined) await setUpIpv6(world, { name, podCidr: network.ipv6Cidr });
}

/**
 * Lets pods reach other networks with the machine's address. Returns the rule's nftables table, if any.
 * Idempotent.
 */
export async function ensureMasqueradeRule(world: World, network: PodNetwork): Promise<string | undefined> {
  const { name, podCidr } = network;
  const nonMasqueradeCidr = nonMasqueradeCidrOf(network);
  if (nonMasqueradeCidr === undefined) return undefined;
  const output = await runScriptFile(
    world,
    'network-masquerade.sh',
    [name, podCidr, nonMasqueradeCidr],
    `network ${name}`,
  );
  return output.trim() || undefined;
}

/**
 * Removes the node's interface and routes, and kube-proxy's rules for NetworkPolicies, Services and faults.
 * Idempotent.
 */
export async function removePodNetwork(world: World, network: PodNetwork): Promise<void> {
  const { name, podCidr, serviceCidr } = network;
  const gateway = gatewayOf(podCidr);
  const faultResourceNames = faultNames(podCidr);
  const tables = [filterTableName(podCidr), serviceTableName(gateway)];
  const args = [name, gateway, podCidr, serviceCidr, routeMetricOf(podCidr), clusterCidrOf(network)];
  if (network.ipv6Cidr !== undefined) await removeIpv6(world, { name, podCidr: network.ipv6Cidr, tables });
  await runScriptFile(
    world,
    'network-down.sh',
    [
      ...args,
      nonMasqueradeCidrOf(network) ?? machinePodCidr,
      faultResourceNames.name,
      faultResourceNames.routeTable,
      ...tables,
    ],
    `network ${name}`,
  );
}

/**
 * Connects the network namespace of `pid` to the node with a veth pair, and assigns the pod IP. Packets
 * between pods are routed instead of bridged, so that packet filters see them. The MAC address is derived
 * from the IP address.
 */
export async function attachPod(
  world: World,
  { name, podCidr, ipv6Cidr }: PodNetwork,
  {
    pid,
    address,
    ipv6,
  }: { readonly pid: number; readonly address: string; readonly ipv6?: string | undefined },
): Promise<void> {
  const mac = ['0a', '58', ...hexOctetsOf(address)].join(':');
  const args = [vethNameOf(name, address), String(pid), mac, address, gatewayOf(podCidr)];
  await runScriptFile(world, 'network-attach.sh', args, `setting up the pod network for ${address}`);
  if (ipv6Cidr !== undefined && ipv6 !== undefined)
    await attachPodIpv6(
      world,
      { name, podCidr: ipv6Cidr },
      { veth: vethNameOf(name, address), pid, address: ipv6 },
    );
}
