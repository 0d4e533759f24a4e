// The checks that `kubelab up` runs before it starts any component.

import { readFileLimit } from '@kubelab/component/examine-host';
import { conditionText, hostCondition, openFilesMin } from '@kubelab/component/host-conditions';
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
import { examineDataDirectory } from '../../cluster/host-conditions.js';
import { describePortOwner, findPortOwner, isPortOf } from '../../cluster/identity.js';
import { isPortInUse } from '../../cluster/port.adapter.js';
import { diskErrorReason } from '../../host/disk-error.js';
import { tryServiceRules } from './nftables.js';
import { requireUnchangedPort } from './port-change.js';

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
  await requireUsableHost(world, cluster.dataDirectory);
  await requireWritable(world, cluster.dataDirectory);
  await requireUnchangedPort(world, cluster);
}

/** A start also needs the space whose lack is only a warning for a running cluster. */
async function requireUsableHost(world: World, directory: string): Promise<void> {
  const limit = readFileLimit() ?? openFilesMin;
  const conditions = [
    ...(await examineDataDirectory(world, directory)),
    ...(limit < openFilesMin ? [hostCondition('fileLimitLow', { limit })] : []),
  ];
  if (conditions.length > 0) throw new UsageError(conditions.map(conditionText).join('\n'));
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

async function requireNftablesSupport(world: World, { runtime }: ClusterOptions): Promise<void> {
  if (runtime !== 'namespace')
    throw new UsageError(
      '--proxy-mode nftables needs --runtime namespace: without a network of their own, pods have loopback addresses, which the kernel does not translate. --proxy-mode userspace works with both',
      2,
    );
  const support = await tryServiceRules(world);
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
}

/** Checks every port of the cluster by listening on it for a moment. */
export async function requireFreePorts(
  world: World,
  cluster: ClusterOptions,
  isComposeRunning: () => Promise<boolean>,
): Promise<void> {
  const requiredPorts = [
    ...components(cluster).flatMap((spec) => spec.ports.map((port) => ({ port, name: spec.name }))),
    { port: ports(cluster.port).supervisor.port, name: 'the supervisor' },
  ];
  for (const { port, name } of requiredPorts) {
    if (!(await isPortInUse({ host: '127.0.0.1', port }))) continue;
    const owner = findPortOwner(isPortOf(cluster));
    let remedy = "If a cluster is already running, stop it with 'kubelab down'";
    if (owner !== undefined) remedy = await describePortOwner(world, owner);
    else if (await isComposeRunning())
      remedy = "The Docker Compose cluster is running; stop it with 'docker compose stop'";
    // The ports of etcd's members are part of their data, so only a new cluster can choose others.
    const isNew = !(await world.disk.list(cluster.dataDirectory)).some((entry) =>
      entry.startsWith('etcd-raft-'),
    );
    const alternative = isNew
      ? `; otherwise choose other ports with --port, for example --port ${cluster.port + 1000}`
      : '';
    throw new UsageError(
      `port ${port} on 127.0.0.1, which ${name} needs, is in use. ${remedy}${alternative}`,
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
