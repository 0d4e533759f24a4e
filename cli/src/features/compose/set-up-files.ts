import { dirname } from 'node:path';
import { adminName } from '@kubelab/pki/files';
import { type ClusterOptions, clusterPaths, topologyOf, writeCluster } from '@kubelab/supervisor/cluster';
import { copyKeys, fileTopologyVariable, identityFiles } from '@kubelab/supervisor/containers';
import { DiskError, type World } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';
import type { NodeOptions } from './runtime-file.js';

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
  /** The address at which this machine publishes the endpoint and the dashboard. Certificates include it. */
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

/** A compose file of version 0.7 shows whether it has history-0 only by the key volumes that it mounts. */
export async function lacksHistory(
  { world: { disk }, env }: CommandHost,
  { identities, folder }: ContainerOptions,
): Promise<boolean> {
  if (identities === undefined || folder === undefined || fileTopologyVariable in env) return false;
  return (await disk.exists(`${identities}/chaos-0`)) && !(await disk.exists(`${identities}/history-0`));
}

/**
 * Writes the kubeconfig, and next to it the folder `compose` for the command line on the machine. Returns the
 * paths of all folders and files, with a kubeconfig last.
 */
export async function writeHostFiles(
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
  const identities = identityFiles(topologyOf(cluster));
  const keys = [...new Set([adminName, 'prometheus'].flatMap((name) => identities.get(name) ?? []))];
  await world.disk.makeDirectory(compose, { private: true });
  await copyKeys(world, keys, { from: clusterPaths(cluster.dataDirectory).pki, to: paths.pki });
  await writeCluster(world, {
    ...cluster,
    dataDirectory: compose,
    fromMachine: true,
    startedAtMs: world.clock.nowMs(),
  });
  const kubeconfigs = [
    paths.kubeconfig,
    ...((await hasRunningProcessCluster(world, folder)) ? [] : [kubeconfigPath]),
  ];
  for (const path of kubeconfigs)
    if (!(await hasSameCredentials(world, path, kubeconfigText)))
      await world.disk.writeFileAtomic(path, kubeconfigText, { mode: 0o600 });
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
 * Reports whether a kubeconfig has the server, certificates and key of `text`. Such a file stays, with the
 * user's namespace and contexts, because each `docker compose start` runs set-up again.
 */
async function hasSameCredentials({ disk }: World, path: string, text: string): Promise<boolean> {
  if (!(await disk.exists(path))) return false;
  const accessOf = (config: string): string[] => config.match(/https:[^\s"']+|[\w+/=]{100,}/g) ?? [];
  const present = accessOf(new TextDecoder().decode(await disk.readFile(path)));
  return accessOf(text).every((value) => present.includes(value));
}

/**
 * Reports whether a cluster of processes runs in the folder, and so still needs its kubeconfig. Tests the
 * lock, because a container cannot look up the supervisor's pid.
 */
async function hasRunningProcessCluster({ disk }: World, folder: string): Promise<boolean> {
  if (!(await disk.exists(clusterPaths(folder).supervisorPid))) return false;
  try {
    await (await disk.lock(folder, { holder: "'kubelab set-up-containers'", waitMs: 0 })).release();
    return false;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'inUse') return true;
    throw error;
  }
}
