import type { World } from '@kubelab/world';
import { gatewayOf } from '../../process/network.js';
import { runScriptFile } from '../shell.js';

/**
 * The IPv6 side of a node's network. pod-network.ts creates the interface and the veth pairs with IPv4
 * addresses, and this file adds IPv6 to them.
 */
export interface Ipv6Network {
  /** The name of the node's own interface. */
  readonly name: string;
  readonly podCidr: string;
}

/** Adds the IPv6 gateway address to the node's interface, which must already exist. Idempotent. */
export async function setUpIpv6(world: World, { name, podCidr }: Ipv6Network): Promise<void> {
  await runScriptFile(
    world,
    'network-up-ipv6.sh',
    [name, gatewayOf(podCidr), podCidr],
    `IPv6 network ${name}`,
  );
}

/** Idempotent. The addresses disappear when the node's interface is removed. */
export async function removeIpv6(
  world: World,
  { name, podCidr, tables }: Ipv6Network & { readonly tables: readonly string[] },
): Promise<void> {
  const args = [name, gatewayOf(podCidr), podCidr, ...tables];
  await runScriptFile(world, 'network-down-ipv6.sh', args, `IPv6 network ${name}`);
}

/** Adds an IPv6 address to a pod whose veth pair already exists. */
export async function attachPodIpv6(
  world: World,
  { podCidr }: Ipv6Network,
  pod: { readonly veth: string; readonly pid: number; readonly address: string },
): Promise<void> {
  const args = [pod.veth, String(pod.pid), pod.address, gatewayOf(podCidr)];
  await runScriptFile(world, 'network-attach-ipv6.sh', args, `setting up the pod network for ${pod.address}`);
}
