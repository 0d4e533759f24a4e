import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { EndpointSlice, Node, Service, ServiceSpec } from '@kubelab/api';
import type { World } from '@kubelab/world';
import { attachPod, type PodNetwork } from '../../src/runtime/namespace/network/pod-network.js';
import { world } from '../cluster.js';
import { type ProbeRequest, serverPort } from './network-host.js';
import { runScript } from './run-script.js';

/**
 * Test fixtures that simulate machines and pods with network namespaces, to test networking without a
 * cluster.
 */

const hostProgramPath = fileURLToPath(new URL('./network-host.js', import.meta.url));
/** A generous timeout for responses, so that a busy machine does not fail the test. */
export const responseTimeoutMs = 20_000;

/** A simulated pod or machine: network-host.ts running in a separate network namespace. */
export interface Host {
  readonly child: ChildProcess;
  readonly pid: number;
  /** Runs programs in the namespace. */
  readonly world: World;
  request(to: string, overrides?: Partial<ProbeRequest>): Promise<string>;
}

const hostProcesses: ChildProcess[] = [];

export function killHosts(): void {
  for (const child of hostProcesses) child.kill('SIGKILL');
}

export async function startHost(name: string): Promise<Host> {
  const child = spawn('unshare', ['--net', process.execPath, hostProgramPath, name], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  hostProcesses.push(child);
  await once(child, 'message');
  const { pid } = child;
  assert.ok(pid !== undefined);
  const nsenterArgs = [`--net=/proc/${pid}/ns/net`, '--'];
  const run: World['processes']['run'] = (options) =>
    world.processes.run({
      ...options,
      command: 'nsenter',
      args: [...nsenterArgs, options.command, ...options.args],
    });
  const spawnInNamespace: World['processes']['spawn'] = (options) =>
    world.processes.spawn({
      ...options,
      command: 'nsenter',
      args: [...nsenterArgs, options.command, ...options.args],
    });
  const request = async (to: string, overrides: Partial<ProbeRequest> = {}) => {
    const [, address = '', port = ''] = /^\[?([^\]]*)\]?:(\d+)$/.exec(to) ?? [];
    child.send({ address, port: Number(port), protocol: 'TCP', waitMs: responseTimeoutMs, ...overrides });
    const [response] = await once(child, 'message');
    return String(response);
  };
  const processes = { ...world.processes, run, spawn: spawnInNamespace };
  return { child, pid, world: { ...world, processes }, request };
}

/**
 * Connects two hosts with a veth pair. Each argument is a host followed by the addresses for its end of the
 * pair.
 */
export async function connectHosts(
  [host, ...hostAddresses]: readonly [Host, ...string[]],
  [peer, ...peerAddresses]: readonly [Host, ...string[]],
): Promise<void> {
  const device = `c${host.pid % 10_000}-${peer.pid % 10_000}`;
  // With `nodad`, an IPv6 address can be used immediately.
  const configureVethScript = `set -e; device=$1; shift; ip link set lo up; ip link set "$device" up
    for address; do
      case $address in
        *:*) ip addr add "$address" dev "$device" nodad ;;
        *) ip addr add "$address" dev "$device" ;;
      esac
    done`;
  await runScript(host.world, 'ip link add "$1" type veth peer name "$1" netns "$2"', [
    device,
    String(peer.pid),
  ]);
  await runScript(host.world, configureVethScript, [device, ...hostAddresses]);
  await runScript(peer.world, configureVethScript, [device, ...peerAddresses]);
}

export const makeNode = (nodeNumber: number): Node & { readonly spec: { readonly podCIDR: string } } => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: `node-${nodeNumber}` },
  spec: {
    podCIDR: `10.94.${nodeNumber}.0/24`,
    podCIDRs: [`10.94.${nodeNumber}.0/24`, `fd00:0:0:${nodeNumber}::/64`],
  },
});
export const networkOf = (nodeNumber: number, serviceCidr: string): PodNetwork => ({
  name: `kl-${String(nodeNumber).padStart(8, '0')}`,
  podCidr: makeNode(nodeNumber).spec.podCIDR,
  serviceCidr,
  ipv6Cidr: `fd00:0:0:${nodeNumber}::/64`,
});

/** The IPv6 address of the pod or node that has this IPv4 address. */
export function ipv6Of(address: string): string {
  const [, , nodeNumber, lastOctet] = address.split('.');
  return `fd00:0:0:${nodeNumber}::${lastOctet}`;
}

/**
 * A script that enables IP forwarding in a network namespace. It mounts a new procfs, because /proc/sys is
 * read-only in a container.
 */
export const enableForwardingScript = `unshare --mount sh -ec 'mount -t proc proc /mnt
  echo 1 >/mnt/sys/net/ipv4/ip_forward
  [ ! -e /mnt/sys/net/ipv6 ] || echo 1 >/mnt/sys/net/ipv6/conf/all/forwarding'`;

export async function startMachine(name: string): Promise<Host> {
  const machine = await startHost(name);
  await runScript(machine.world, `ip link set lo up; ${enableForwardingScript}`);
  return machine;
}

/** Starts a pod on `network`. The pod identifies itself in responses by its IPv4 address. */
export async function startPod(machine: Host, network: PodNetwork, lastOctet: number): Promise<Host> {
  const address = network.podCidr.replace(/0\/24$/, String(lastOctet));
  const pod = await startHost(address);
  await attachPod(machine.world, network, { pid: pod.pid, address, ipv6: ipv6Of(address) });
  return pod;
}

export const makeService = (
  name: string,
  spec: Partial<ServiceSpec>,
  status?: Service['status'],
): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default' },
  spec: {
    ports: [
      { name: 'tcp', port: 80 },
      { name: 'udp', port: 80, protocol: 'UDP' },
    ],
    ...spec,
  },
  ...(status === undefined ? {} : { status }),
});
/** `addresses` are the pods' IPv4 addresses, whose third byte is the number of their node. */
export const makeEndpointSlice = (
  name: string,
  addresses: readonly string[],
  addressType: 'IPv4' | 'IPv6' = 'IPv4',
): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
  addressType,
  endpoints: addresses.map((address) => ({
    addresses: [addressType === 'IPv6' ? ipv6Of(address) : address],
    nodeName: `node-${address.split('.')[2]}`,
  })),
  ports: [
    { name: 'tcp', port: serverPort },
    { name: 'udp', port: serverPort, protocol: 'UDP' },
  ],
});
