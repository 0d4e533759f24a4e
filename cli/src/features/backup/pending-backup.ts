import type { Versioned } from '@kubelab/api';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import type { World } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';

/** Returns the possible paths of a backup that is to be restored at the cluster's first start. */
export function pendingBackupPaths(dataDirectory: string) {
  return {
    withVolumes: `${dataDirectory}/to-restore`,
    withoutVolumes: `${dataDirectory}/to-restore-without-volumes`,
  };
}

/**
 * Restores the backup that `kubelab restore` staged for a new cluster, if there is one. Called by `kubelab
 * up`, which holds the folder's lock and has not started any component.
 */
export async function restorePendingBackup(
  host: CommandHost,
  cluster: ClusterOptions,
  caPem: string,
): Promise<void> {
  const paths = pendingBackupPaths(cluster.dataDirectory);
  for (const path of Object.values(paths)) {
    if (!(await host.world.disk.exists(path))) continue;
    const { restoreAtStart } = await import('./first-start.js');
    await restoreAtStart(host, path, { cluster, caPem, withVolumes: path === paths.withVolumes });
  }
}

/** Returns the Kubernetes version of the staged backup, or undefined if no backup is staged. */
export async function pendingBackupVersion(
  world: World,
  dataDirectory: string,
): Promise<Versioned | undefined> {
  for (const path of Object.values(pendingBackupPaths(dataDirectory)))
    if (await world.disk.exists(path))
      return (await import('./first-start.js')).readBackupVersion(world, path);
  return undefined;
}
