import { dirname } from 'node:path';
import { adminName, kubeconfig } from '@kubelab/pki/files';
import {
  apiUrl,
  type ClusterOptions,
  clusterPaths,
  registryConfigOf,
  shapeOf,
  writeCluster,
} from '@kubelab/supervisor/cluster';
import {
  chooseInstances,
  copyKeys,
  everyAddress,
  fileShapeRecord,
  fileShapeVariable,
  handOut,
  identityFiles,
  inSwarm,
  prepareContainerPki,
} from '@kubelab/supervisor/containers';
import { DiskError, type World } from '@kubelab/world';
import { lockCluster } from '../../cluster/cluster-lock.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { noteFile } from '../../containers/docker-note.js';
import { chooseRuntime, handOutRuntime, type NodeOptions } from '../../containers/node-runtime.js';
import { requireUsableAuditVariable, requireUsableVariables } from '../../settings/tuning.js';
import { giveToOwnerOf } from './owner.adapter.js';

export interface ContainerOptions extends NodeOptions {
  /**
   * The first three numbers of the containers' network addresses, which the certificates
   * of nodes and apiservers include.
   */
  readonly net: string;
  /** The endpoint's port on this machine. */
  readonly port: number;
  /** See Published. */
  readonly portPrefix: string;
  readonly published: Readonly<Record<string, number>>;
  /** Without this folder, as in Swarm, only the kubeconfig is written for the machine. */
  readonly folder?: string;
  readonly nodes: number;
  readonly members: number;
  /** The containers belong to the Swarm stack. Their certificates include all addresses of its network. */
  readonly anyAddress: boolean;
  /** The path at which the kubeconfig is written. */
  readonly kubeconfigPath: string;
  /** The address at which this machine publishes the endpoint and the page. Certificates include it. */
  readonly address: string;
  /**
   * A directory that gets a subdirectory with certificates and keys for each component:
   * `DIRECTORY/etcd-raft-0`, ..., `DIRECTORY/admin`.
   */
  readonly identities?: string;
  /**
   * A file whose owner becomes the owner of the kubeconfig and its directory. The container runs as root,
   * but the user of kubectl does not.
   */
  readonly ownerOf?: string;
}

/**
 * Runs in a one-shot container of docker-compose.yml. Creates the certificates (valid ones are kept) and the
 * kubeconfig.
 */
export async function setUpContainers(
  host: CommandHost,
  dataDirectory: string,
  options: ContainerOptions,
): Promise<void> {
  requireUsableVariables(host.env);
  await requireUsableAuditVariable(host.env);
  const runtime = await chooseRuntime(host, dataDirectory, options);
  await host.world.disk.makeDirectory(dataDirectory);
  const lock = await lockCluster(host, dataDirectory, {
    holder: "'kubelab set-up-containers'",
    advice: 'Containers need a folder of their own: --data DIR',
    // Waits longer for the lock, because the supervisor holds it while it stores a change.
    ...(options.folder === undefined ? {} : { waitMs: 30_000 }),
  });
  const address = options.address === everyAddress ? '127.0.0.1' : options.address;
  const published = { prefix: options.portPrefix, ports: options.published, address, folder: options.folder };
  // A new cluster deletes any note of an unfinished change, which can outlive `down --volumes`.
  if (!(await host.world.disk.exists(clusterPaths(dataDirectory).clusterFile)))
    await host.world.disk.remove(noteFile(clusterPaths(dirname(options.kubeconfigPath)).compose));
  const cluster: ClusterOptions = {
    port: options.port,
    ...(await chooseInstances(host, dataDirectory, options)),
    hollowNodes: 0,
    dataDirectory,
    containers: true,
    runtime,
    published,
    ...((await lacksHistory(host, options)) ? { withoutHistory: true } : {}),
  };
  const shape = options.anyAddress ? inSwarm(shapeOf(cluster)) : shapeOf(cluster);
  const admin = await prepareContainerPki(host.world, dataDirectory, shape, options);
  await writeCluster(host.world, cluster);
  if (options.folder !== undefined)
    await host.world.disk.writeFileAtomic(fileShapeRecord(dataDirectory), host.env[fileShapeVariable] ?? '');
  await handOutRuntime(host, runtime, options);
  if (options.identities !== undefined) {
    const { identities } = options;
    // In a container, these folders already exist as volumes.
    for (const name of identityFiles(shape).keys())
      await host.world.disk.makeDirectory(`${identities}/${name}`);
    await handOut(host.world, { pki: clusterPaths(dataDirectory).pki, identities }, shape);
  }
  await lock.release();
  const server = apiUrl(cluster);
  const text = kubeconfig({ ...admin, server, clusterName: 'kubelab', userName: 'kubernetes-admin' });
  const written = await writeForMachine(host.world, cluster, options.kubeconfigPath, text);
  if (options.ownerOf !== undefined) {
    const registryConfig = registryConfigOf(dirname(options.kubeconfigPath));
    await host.world.disk.makeDirectory(registryConfig);
    await giveToOwnerOf(options.ownerOf, [registryConfig, ...written]);
  }
  host.terminal.print(
    `certificates in ${dataDirectory}/pki, kubeconfig in ${written.at(-1)} (server ${server})`,
  );
}

/** A compose file of version 0.7 shows whether it has history-0 only by the key volumes that it mounts. */
async function lacksHistory(
  { world: { disk }, env }: CommandHost,
  { identities, folder }: ContainerOptions,
): Promise<boolean> {
  if (identities === undefined || folder === undefined || fileShapeVariable in env) return false;
  return (await disk.exists(`${identities}/chaos-0`)) && !(await disk.exists(`${identities}/history-0`));
}

/**
 * Writes the kubeconfig, and beside it the folder `compose` for the command line on the machine. Returns the
 * paths of all folders and files, with a kubeconfig last.
 */
async function writeForMachine(
  world: World,
  cluster: ClusterOptions,
  kubeconfigPath: string,
  kubeconfigText: string,
): Promise<string[]> {
  const folder = dirname(kubeconfigPath);
  if (cluster.published?.folder === undefined) {
    await world.disk.writeFileAtomic(kubeconfigPath, kubeconfigText, { mode: 0o600 });
    return [folder, kubeconfigPath];
  }
  const { compose } = clusterPaths(folder);
  const paths = clusterPaths(compose);
  // The config from `kubelab env prometheus` refers to Prometheus' certificate, so it is copied too.
  const identities = identityFiles(shapeOf(cluster));
  const keys = [...new Set([adminName, 'prometheus'].flatMap((name) => identities.get(name) ?? []))];
  await world.disk.makeDirectory(compose, { private: true });
  await copyKeys(world, keys, { from: clusterPaths(cluster.dataDirectory).pki, to: paths.pki });
  await writeCluster(world, {
    ...cluster,
    dataDirectory: compose,
    fromMachine: true,
    startedAtMs: world.clock.nowMs(),
  });
  const kubeconfigs = [paths.kubeconfig, ...((await runsProcesses(world, folder)) ? [] : [kubeconfigPath])];
  for (const path of kubeconfigs) await world.disk.writeFileAtomic(path, kubeconfigText, { mode: 0o600 });
  return [
    folder,
    compose,
    paths.clusterFile,
    paths.pki,
    ...keys.map((key) => `${paths.pki}/${key}`),
    ...kubeconfigs,
  ];
}

/**
 * Reports whether a cluster of processes runs in the folder, and so still needs its kubeconfig. Tests the
 * lock, because a container cannot look up the supervisor's pid.
 */
async function runsProcesses({ disk }: World, folder: string): Promise<boolean> {
  if (!(await disk.exists(clusterPaths(folder).supervisorPid))) return false;
  try {
    await (await disk.lock(folder, { holder: "'kubelab set-up-containers'", waitMs: 0 })).release();
    return false;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'inUse') return true;
    throw error;
  }
}
