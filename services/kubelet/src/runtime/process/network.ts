// Picks pod IPs from a CIDR, and adds them to or removes them from a host interface.

import { addressInCidr, parseCidr, sizeOfCidr } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { RuntimeError } from '../cri.js';

export type NetworkMode = 'loopback' | 'interface';

/** Returns the n-th address of a CIDR: 0 is the network, 1 the node. Undefined if it is outside the CIDR. */
export function addressAt(cidr: string, index: number): string | undefined {
  const range = parseCidr(cidr);
  return range && addressInCidr(range, index);
}

/**
 * Returns the index of the next free pod address after `lastIndex`, so that a released address is not reused
 * immediately.
 */
export function nextFreeAddressIndex(
  cidr: string,
  usedAddresses: ReadonlySet<string>,
  lastIndex: number,
): number | undefined {
  const range = parseCidr(cidr);
  const size = range === undefined ? 0 : sizeOfCidr(range);
  for (let step = 1; step < size; step += 1) {
    const index = (lastIndex + step) % size;
    // Skip the network address, the node's address and the broadcast address.
    if (index < 2 || index === size - 1) continue;
    const address = addressAt(cidr, index);
    if (address !== undefined && !usedAddresses.has(address)) return index;
  }
  return undefined;
}

/** Runs `ip` of iproute2. The error message contains its error output. */
export async function runIp(world: World, args: readonly string[]): Promise<void> {
  const { exitCode, stderr } = await world.processes.run({
    command: 'ip',
    args,
    env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' },
    workingDirectory: '/',
    timeoutMs: 5_000,
    outputBytesMax: 4_096,
  });
  if (exitCode !== 0)
    throw new RuntimeError(
      `ip ${args.join(' ')}: ${new TextDecoder().decode(stderr).trim() || `exit code ${exitCode}`}`,
    );
}

/**
 * Returns the interface to which pod IPs are added, or undefined in loopback mode, where they are already
 * local addresses. The node's own network interface is unsuitable, because it disappears or returns with
 * another name when the network is disconnected. Other machines reach the addresses by a route.
 */
export const podInterfaceOf = (mode: NetworkMode): string | undefined =>
  mode === 'interface' ? 'lo' : undefined;

export async function addPodAddress(
  world: World,
  device: string | undefined,
  address: string,
): Promise<void> {
  if (device !== undefined) await runIp(world, ['addr', 'replace', `${address}/32`, 'dev', device]);
}

export async function removePodAddress(
  world: World,
  device: string | undefined,
  address: string,
  log?: Logger,
): Promise<void> {
  if (device === undefined) return;
  try {
    await runIp(world, ['addr', 'del', `${address}/32`, 'dev', device]);
  } catch (error) {
    log?.warn(
      { address, error },
      'could not remove a pod IP from the network interface; it may already be removed',
    );
  }
}

/** Returns the node's own address in the range. Throws RuntimeError if there is none. */
export function gatewayOf(podCidr: string): string {
  const gateway = addressAt(podCidr, 1);
  if (gateway === undefined)
    throw new RuntimeError(`the pod range '${podCidr}' has no address for a gateway`);
  return gateway;
}
