import { ensurePki } from '@kubelab/pki';
import {
  type ClusterOptions,
  certificateRequestsOf,
  clusterPaths,
  subnetOf,
  writeCluster,
} from '@kubelab/supervisor/cluster';
import { columns, UsageError } from '@kubelab/terminal';
import { subnetClaimAddress } from '@kubelab/topology';
import { DiskError } from '@kubelab/world';
import { claimDataDirectory, requireDataDirectory } from '../../cluster/data-ownership.js';
import { isPortInUse } from '../../cluster/port.adapter.js';
import { listMemberFolders } from '../../features/backup/lost-cluster-file.js';
import { readByHandCluster, updateClusterFile } from '../../features/by-hand/data-directory.js';
import {
  emptyCluster,
  possibleInstances,
  shortPath,
  withAllComponents,
} from '../../features/by-hand/layout.js';
import { findTakenPort } from '../../features/by-hand/observe.js';
import { chooseNewClusterPort } from '../../features/lifecycle/named-clusters.js';
import { chooseSharedHostPaths } from '../../features/lifecycle/shared-host-paths.js';
import { requireUsableOptions } from '../../features/machine/preflight.js';
import { hasNodeAddresses } from '../../features/machine/system.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab by-hand certificates`, the first step of assembling a cluster manually. Creates the
 * cluster's folder and its certificates. A later call replaces the certificates that are missing or wrong.
 */
export async function createCertificates(
  host: CommandHost,
  directory: string,
  port?: number,
  runtime?: 'process',
): Promise<void> {
  await requireDataDirectory(host.world.disk, directory);
  const existingCluster = await readByHandCluster(host, directory);
  if (existingCluster !== undefined && port !== undefined && port !== existingCluster.port)
    throw new UsageError(
      `this cluster already uses port ${existingCluster.port}, which determines its addresses; run 'kubelab down --wipe' to start over`,
    );
  const cluster =
    existingCluster ??
    (await createClusterDirectory(host, emptyCluster(port ?? (await chooseNewClusterPort(host)), directory)));
  const { pki } = clusterPaths(directory);
  const certificateRequests = certificateRequestsOf(withAllComponents(cluster));
  await ensurePki(host.world, pki, certificateRequests).catch((error: Error) => {
    throw error instanceof DiskError ? error : new UsageError(error.message);
  });
  const sharedHostPaths = await chooseSharedHostPaths(host, existingCluster);
  // Also rewrites the kubeconfig, which must contain the current certificates.
  await updateClusterFile(host, directory, (stored) => ({
    ...stored,
    sharedHostPaths,
    runtime: runtime ?? stored.runtime,
  }));
  const rows = certificateRequests.map(({ name, commonName, organizations }) => [
    `${name}.crt`,
    commonName,
    organizations.join(', ') || '-',
  ]);
  for (const line of columns([['CERTIFICATE', 'USER (CN)', 'GROUPS (O)'], ...rows]))
    host.terminal.print(line);
  host.terminal.print(`They are signed by ca.crt, and are in ${shortPath(host.root, pki)} with their keys.`);
}

async function createClusterDirectory(host: CommandHost, cluster: ClusterOptions): Promise<ClusterOptions> {
  const { world } = host;
  const { dataDirectory, port } = cluster;
  if (host.platform !== 'linux' || !(await hasNodeAddresses()))
    throw new UsageError(
      '\'kubelab by-hand\' needs Linux; on other systems, see "Only Docker" in docs/start/by-hand.md',
    );
  if ((await listMemberFolders(world, dataDirectory)).length > 0)
    throw new UsageError(
      `${dataDirectory} has the data of another cluster; choose a new directory with --name or --data`,
    );
  await requireUsableOptions(world, withAllComponents(cluster));
  const remedy = `choose other ports, for example with --port ${port + 1000}`;
  for (const instance of possibleInstances(cluster)) {
    const takenPort = await findTakenPort(cluster, instance);
    if (takenPort !== undefined)
      throw new UsageError(`port ${takenPort}, which ${instance.name} needs, is in use; ${remedy}`);
  }
  if (await isPortInUse(subnetClaimAddress(subnetOf(port))))
    throw new UsageError(`another cluster uses the pod addresses derived from port ${port}; ${remedy}`);
  await claimDataDirectory(world.disk, dataDirectory);
  await writeCluster(world, cluster);
  return cluster;
}
