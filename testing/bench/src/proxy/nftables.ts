import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { EndpointSlice, Node, Service } from '@kubelab/api';
import { NodeServices } from '@kubelab/kube-proxy';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { median } from '../median.js';
import { haproxyConfig, nginxConfig } from './servers.js';

/** One benchmark case: the HTTP request that wrk sends repeatedly. */
export interface RequestRow {
  readonly name: string;
  readonly unit: string;
  readonly path: string;
  readonly headers: readonly string[];
}

/**
 * The median request rates through HAProxy and through the nftables rules, and the ratio of nftables to
 * HAProxy.
 */
export interface NftablesResult {
  readonly name: string;
  readonly unit: string;
  readonly haproxy: number;
  readonly nftables: number;
  readonly ratio: number;
}

const clientCount = 50;
const nodeIp = '10.94.1.1';
const serverIp = '10.94.1.3';
const clientIp = '10.94.1.2';
const serviceIp = '10.95.0.1';
const haproxyPort = 8_000;

/** Connects a pod to the node, as kubelab's Linux-namespace container runtime does. */
const connectPodScript = `set -e
device=$1 address=$2 pid=$3
ip link add "$device" type veth peer name eth0 netns "$pid"
ip link set "$device" up
ip addr add 169.254.1.1/32 dev "$device" scope link
ip route add "$address/32" dev "$device" src ${nodeIp}
nsenter --net="/proc/$pid/ns/net" ip -batch - <<END
link set lo up
addr add $address/32 dev eth0
link set eth0 up
route add 169.254.1.1 dev eth0 scope link
route add default via 169.254.1.1
END`;
const setUpNodeScript = `ip link set lo up && ip addr add ${nodeIp}/32 dev lo && echo 1 >/proc/sys/net/ipv4/ip_forward`;

/**
 * Compares the rules of `--proxy-mode nftables` with HAProxy on the same node, between two pods in separate
 * network namespaces. If the benchmark cannot run, for example without root, returns the error message
 * instead of results.
 */
export async function benchNftables(
  rows: readonly RequestRow[],
  { rounds, seconds }: { readonly rounds: number; readonly seconds: number },
): Promise<readonly NftablesResult[] | string> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-nftables-'));
  chmodSync(directory, 0o755); // nginx reads its files as another user.
  const children: ChildProcess[] = [];
  try {
    const clientPid = await startTestNetwork(directory, children);
    const measureRate = async (targetAddress: string, { path, headers }: RequestRow) => {
      const headerArgs = headers.flatMap((header) => ['-H', header]);
      const args = [
        '-t1',
        `-c${clientCount}`,
        `-d${seconds}s`,
        ...headerArgs,
        `http://${targetAddress}${path}`,
      ];
      const output = await run('nsenter', [`--net=/proc/${clientPid}/ns/net`, 'wrk', ...args]);
      const rate = Number(/Requests\/sec:\s*([\d.]+)/.exec(output)?.[1]);
      if (!(rate > 0)) throw new Error(`unexpected output of wrk:\n${output}`);
      return rate;
    };
    const results: NftablesResult[] = [];
    for (const row of rows) {
      const samples: { readonly haproxy: number; readonly nftables: number }[] = [];
      for (let round = 0; round < rounds; round += 1)
        samples.push({
          haproxy: await measureRate(`${nodeIp}:${haproxyPort}`, row),
          nftables: await measureRate(serviceIp, row),
        });
      results.push({
        name: row.name,
        unit: row.unit,
        haproxy: median(samples.map(({ haproxy }) => haproxy)),
        nftables: median(samples.map(({ nftables }) => nftables)),
        ratio: median(samples.map(({ haproxy, nftables }) => nftables / haproxy)),
      });
    }
    return results;
  } catch (error) {
    return messageOf(error);
  } finally {
    for (const child of children) child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Starts a node with HAProxy, a Service and two pods: nginx and a client. Returns the client pod's PID. */
async function startTestNetwork(directory: string, children: ChildProcess[]): Promise<number> {
  const [nodePid, clientPid, serverPid] = [
    await startNetworkNamespace(children),
    await startNetworkNamespace(children),
    await startNetworkNamespace(children),
  ];
  const nodeNetnsArgs = [`--net=/proc/${nodePid}/ns/net`];
  await run('nsenter', [...nodeNetnsArgs, 'sh', '-c', setUpNodeScript]);
  for (const [device, address, pid] of [
    ['client', clientIp, clientPid],
    ['server', serverIp, serverPid],
  ] as const)
    await run('nsenter', [...nodeNetnsArgs, 'sh', '-c', connectPodScript, 'sh', device, address, `${pid}`]);
  const writeConfig = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const nginxCommand = [
    'nginx',
    '-c',
    writeConfig('nginx.conf', nginxConfig(directory, `${serverIp}:80`)),
    '-p',
    directory,
  ];
  const haproxyAddress = `${nodeIp}:${haproxyPort}`;
  const haproxy = [
    'haproxy',
    '-f',
    writeConfig('haproxy.cfg', haproxyConfig(haproxyAddress, `${serverIp}:80`)),
  ];
  children.push(spawn('nsenter', [`--net=/proc/${serverPid}/ns/net`, ...nginxCommand], { stdio: 'ignore' }));
  children.push(spawn('nsenter', [...nodeNetnsArgs, ...haproxy], { stdio: 'ignore' }));
  await applyRules(nodeNetnsArgs);
  const waitScript = `until wget -q -O /dev/null http://${haproxyAddress}/; do sleep 0.1; done`;
  await run('nsenter', [`--net=/proc/${clientPid}/ns/net`, 'timeout', '10', 'sh', '-c', waitScript]);
  return clientPid;
}

async function startNetworkNamespace(children: ChildProcess[]): Promise<number> {
  const child = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec sleep 3600'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  children.push(child);
  const earlyExit = once(child, 'close').then(() => {
    throw new Error('this machine allows no network namespaces: run this as root');
  });
  await Promise.race([once(child.stdout, 'data'), earlyExit]);
  earlyExit.catch(() => undefined); // The child is killed when the benchmark exits.
  return child.pid ?? 0;
}

/** Lets kube-proxy write its rules for one Service. */
async function applyRules(nsenterArgs: readonly string[]): Promise<void> {
  const realWorld = createRealWorld({ host: 'bench' });
  const runOnNode: World['processes']['run'] = (options) =>
    realWorld.processes.run({
      ...options,
      command: 'nsenter',
      args: [...nsenterArgs, options.command, ...options.args],
    });
  const world = { ...realWorld, processes: { ...realWorld.processes, run: runOnNode } };
  const telemetry = silentTelemetry(realWorld, 'kube-proxy', 'bench');
  const services = new NodeServices({
    world,
    telemetry,
    network: 'interface',
    listNodes: () => [],
    nodeName: 'node-1',
    nodeIp,
  });
  const metadata = { name: 'web', namespace: 'default' };
  const service: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { clusterIP: serviceIp, ports: [{ port: 80 }] },
  };
  const slice: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    addressType: 'IPv4',
    metadata: { ...metadata, labels: { 'kubernetes.io/service-name': 'web' } },
    endpoints: [{ addresses: [serverIp], nodeName: 'node-1' }],
    ports: [{ name: '', port: 80 }],
  };
  const node: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'node-1' },
    spec: { podCIDR: '10.94.1.0/24' },
  };
  await services.apply({ services: [service], slices: [slice] }, { node, hostPorts: [] });
  await services.stop();
}

function run(command: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const outputs = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (data) => {
        outputs[name] += String(data);
      });
    child.on('error', reject);
    child.on('close', (code) =>
      code === 0
        ? resolve(outputs.stdout)
        : reject(new Error(outputs.stderr.trim() || `${command}: exit code ${code}`)),
    );
  });
}

export function formatNftablesResults(results: readonly NftablesResult[] | string): string {
  if (typeof results === 'string') return `--proxy-mode nftables was not measured: ${results}\n`;
  const lines = results.map(({ name, unit, haproxy, nftables, ratio }) =>
    [
      name.padEnd(30),
      `${Math.round(haproxy)}${unit}`.padStart(12),
      `${Math.round(nftables)}${unit}`.padStart(12),
      ratio.toFixed(2).padStart(7),
    ].join(''),
  );
  const headerRow = `${'between pods'.padEnd(35)}HAProxy    nftables  ratio`;
  return `${headerRow}\n${lines.join('\n')}\n`;
}
