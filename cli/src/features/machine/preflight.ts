// The checks that `kubelab up` runs before it starts any component.

import { nodeResourceNames, unmetRequirements } from '@kubelab/kubelet';
import {
  type ClusterOptions,
  clusterPaths,
  components,
  hollowNodesMax,
  networkOf,
  nodesMax,
  portSpan,
  ports,
  subnetOf,
} from '@kubelab/supervisor/cluster';
import { systemPath } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { subnetClaimAddress } from '@kubelab/topology';
import { DiskError, NetworkError, type TlsMaterial, type World } from '@kubelab/world';
import { diskErrorReason } from '../../host/disk-error.js';
import { tryServiceRules } from './nftables.js';
import { isPortInUse } from './port.adapter.js';

const freeBytesMin = 64 * 2 ** 20;

/**
 * Checks the options that do not depend on the runtime, and the data directory. Throws a one-line error
 * before anything is started.
 */
export async function requireUsableOptions(world: World, cluster: ClusterOptions): Promise<void> {
  const { port, nodes, hollowNodes } = cluster;
  if (!Number.isInteger(port) || port < 1 || port + portSpan > 65_535) {
    throw new UsageError(`--port must be a whole number from 1 to ${65_535 - portSpan}, not ${port}`, 2);
  }
  if (!Number.isInteger(hollowNodes) || hollowNodes < 0 || hollowNodes > hollowNodesMax) {
    const range = `from 0 to ${hollowNodesMax}`;
    throw new UsageError(`--hollow-nodes must be a whole number ${range}, not ${hollowNodes}`, 2);
  }
  // A cluster can consist of hollow nodes only.
  const nodesMin = hollowNodes > 0 ? 0 : 1;
  if (!Number.isInteger(nodes) || nodes < nodesMin || nodes > nodesMax) {
    throw new UsageError(`--nodes must be a whole number from ${nodesMin} to ${nodesMax}, not ${nodes}`, 2);
  }
  const { schedulerConfig } = cluster;
  if (schedulerConfig !== undefined && !(await world.disk.exists(schedulerConfig)))
    throw new UsageError(`--scheduler-config: file not found: ${schedulerConfig}`, 2);
  if (cluster.auditPolicyFile !== undefined) await requireAuditPolicy(world, cluster.auditPolicyFile);
  await requireWritable(world, cluster.dataDirectory);
}

async function requireAuditPolicy({ disk }: World, path: string): Promise<void> {
  if (!(await disk.exists(path)))
    throw new UsageError(
      `--audit-policy-file: file not found: ${path}; use 'none' to disable the audit log`,
      2,
    );
  await (await import('@kubelab/apiserver/audit-policy')).readAuditPolicy(disk, path);
}

/** Checks the options that depend on the runtime. Throws a one-line error. */
export async function requireCompatibleRuntime(world: World, cluster: ClusterOptions): Promise<void> {
  if (cluster.ipFamilies === 'ipv4,ipv6') await requireIpv6(world, cluster);
  if (cluster.proxyMode === 'nftables') await requireNftablesSupport(world, cluster);
}

async function requireNftablesSupport(
  world: World,
  { runtime, strict = false }: ClusterOptions,
): Promise<void> {
  if (runtime !== 'namespace')
    throw new UsageError(
      '--proxy-mode nftables needs --runtime namespace: without a network of their own, pods have loopback addresses, which the kernel does not translate. --proxy-mode userspace works with both',
      2,
    );
  const support = await tryServiceRules(world, strict);
  if (support.is === 'not-installed')
    throw new UsageError(
      '--proxy-mode nftables needs the program nft (Debian: nftables). --proxy-mode userspace works without it',
    );
  if (support.is === 'rejected')
    throw new UsageError(
      `this kernel or version of nft does not support --proxy-mode nftables (${support.reason}). Use --proxy-mode userspace`,
    );
}

async function requireIpv6(world: World, cluster: ClusterOptions): Promise<void> {
  const flag = '--ip-families ipv4,ipv6';
  if (cluster.containerRuntimeEndpoint !== undefined)
    throw new UsageError(`${flag} cannot be used with --container-runtime-endpoint`, 2);
  if (cluster.runtime !== 'namespace')
    throw new UsageError(
      `${flag} needs --runtime namespace: processes share this machine's loopback interface, which has only one IPv6 address`,
      2,
    );
  const missing = await unmetRequirements(world, [cluster.placement === 'machine' ? 'machine-ipv6' : 'ipv6']);
  if (missing.length > 0) throw new UsageError(`${flag} needs ${missing.join('; ')}`);
}

async function requireWritable(world: World, directory: string): Promise<void> {
  try {
    await world.disk.makeDirectory(clusterPaths(directory).logs, { private: true });
    const probeFile = `${directory}/.writable`;
    await world.disk.writeFileAtomic(probeFile, 'kubelab\n');
    await world.disk.remove(probeFile);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new UsageError(
      `the data directory ${directory} is not writable (${diskErrorReason(error)}); choose another with --data DIR`,
    );
  }
  const freeBytes = await world.disk.freeBytes(directory);
  if (freeBytes >= freeBytesMin) return;
  const freeMiB = Math.floor(freeBytes / 2 ** 20);
  throw new UsageError(
    `only ${freeMiB} MiB are free for the data directory ${directory}; free some space or choose another directory with --data DIR`,
  );
}

/** Checks every port of the cluster by listening on it for a moment. */
export async function requireFreePorts(
  cluster: ClusterOptions,
  isComposeRunning: () => Promise<boolean>,
): Promise<void> {
  const requiredPorts = [
    ...components(cluster).flatMap((spec) => spec.ports.map((port) => ({ port, name: spec.name }))),
    { port: ports(cluster.port).supervisor.port, name: 'the supervisor' },
  ];
  for (const { port, name } of requiredPorts) {
    if (!(await isPortInUse({ host: '127.0.0.1', port }))) continue;
    const remedy = (await isComposeRunning())
      ? "The Docker Compose cluster is running; stop it with 'docker compose stop'"
      : "If a cluster is already running, stop it with 'kubelab down'";
    throw new UsageError(
      `port ${port} on 127.0.0.1, which ${name} needs, is in use. ${remedy}; ` +
        `otherwise choose other ports with --port, for example --port ${cluster.port + 1000}`,
    );
  }
}

/**
 * Reserves the cluster's pod and Service subnet by listening on an address that serves as a lock, until the
 * listener is closed. Returns undefined if another cluster on this machine uses the same subnet. That can
 * happen because --port selects one of only 31 subnets.
 */
export async function reserveSubnet(
  world: World,
  { port }: ClusterOptions,
  tls: TlsMaterial,
): Promise<{ close(): Promise<void> } | undefined> {
  const address = subnetClaimAddress(subnetOf(port));
  try {
    return await world.network.listen({
      address,
      tls,
      messageBytesMax: 1024,
      accept: (connection) => connection.close(1001, ''),
    });
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    // macOS has no loopback addresses but 127.0.0.1, so nothing can be claimed there.
    return error.code === 'addressInUse' ? undefined : { close: async () => undefined };
  }
}

/**
 * Throws if nodes of another cluster have addresses in the range of this cluster's pods. The kubelets could
 * not start, and the kube-proxies would replace rules of the other cluster. Only needed if pods run as
 * containers and the cluster uses the host network.
 */
export async function requireUnusedPodRange(world: World, cluster: ClusterOptions): Promise<void> {
  const { podRange } = networkOf(cluster);
  const { stdout } = await world.processes.run({
    command: 'ip',
    args: ['-o', '-4', 'addr', 'show', 'to', podRange],
    env: { PATH: systemPath },
    workingDirectory: '/',
    timeoutMs: 10_000,
    outputBytesMax: 64 * 1_024,
  });
  // `7: kl-1234abcd    inet 10.64.1.1/32 scope global kl-1234abcd ...`
  const devices = new TextDecoder().decode(stdout).match(/(?<=^\d+: )kl-\w+/gm) ?? [];
  // This cluster's own interfaces remain if it was killed, and are not a conflict.
  const clusterBridges = Array.from(
    { length: nodesMax },
    (_, index) => nodeResourceNames(`${cluster.dataDirectory}/node-${index + 1}`).bridge,
  );
  if (cluster.nodes > 0 && devices.some((device) => !clusterBridges.includes(device)))
    throw new UsageError(
      `another cluster on this machine has pods with the same addresses (${podRange}). To avoid this, choose another port, for example --port ${cluster.port + 1000}`,
    );
}
