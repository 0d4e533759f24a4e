// Prepares a stopped cluster for a start with another runtime. Containers have other node, pod and Service
// addresses than processes, so the cluster's own state is restored like a backup of another cluster.

import { stopAllPods } from '@kubelab/kubelet';
import { type ClusterOptions, placementOf } from '@kubelab/supervisor/cluster';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { findRunningOriginal } from '../../cluster/identity.js';
import type { CommandHost } from '../../host/command-host.js';
import { deferSignals, withInterruptSignal } from '../../host/signals.adapter.js';
import { adaptToTarget } from './adapt.js';
import { openFile, writeAtomically } from './files.adapter.js';
import { listMemberFolders } from './lost-cluster-file.js';
import { pendingBackupPaths } from './pending-backup.js';
import { loadBackup } from './plan.js';
import { runRestore } from './run-restore.js';
import { createStoppedDriver } from './stopped-cluster-driver.js';
import { folderReader, readNewestSnapshot } from './survivors.js';
import { etcdPeerAddresses, restoreTargetOf } from './target.js';

export interface RuntimeChange {
  /** The options of the last start. */
  readonly previous: ClusterOptions;
  readonly cluster: ClusterOptions;
  readonly caPem: string;
}

/**
 * Moves the stored objects to the addresses of `cluster`. Volumes stay as they are. The caller must hold the
 * lock on the data directory. Until the end, the state is also staged as a pending backup, so the next start
 * completes an interrupted change, with whichever runtime it has.
 */
export async function changeRuntime(host: CommandHost, change: RuntimeChange): Promise<void> {
  const { world, terminal } = host;
  const { previous, cluster } = change;
  const { dataDirectory } = cluster;
  await stopLeftoverPods(host, previous);
  const paths = pendingBackupPaths(dataDirectory);
  // The restore of a staged backup replaces the state anyway.
  for (const path of Object.values(paths)) if (await world.disk.exists(path)) return;
  const members = await listMemberFolders(world, dataDirectory);
  if (members.length === 0) return;
  terminal.progress(
    `note: pods now run as ${cluster.runtime === 'namespace' ? 'containers' : 'processes'}, so nodes, pods and Services get new addresses`,
  );
  // All members are read, so no write is missing unless a warning says so.
  const progress = (line: string) => (line.startsWith('warning') ? terminal.progress(line) : undefined);
  const quietHost = { ...host, terminal: { ...terminal, progress } };
  const { snapshot } = await readNewestSnapshot(quietHost, members, folderReader(host, dataDirectory));
  await writeAtomically(paths.withoutVolumes, snapshot.chunks);
  await restoreState(quietHost, paths.withoutVolumes, change);
  await world.disk.remove(paths.withoutVolumes);
  await world.disk.syncDirectory(dataDirectory);
}

/** Pods survive a killed supervisor, unless they ran in the cluster's own Linux namespaces. */
async function stopLeftoverPods(host: CommandHost, previous: ClusterOptions): Promise<void> {
  const { world } = host;
  const { dataDirectory } = previous;
  if (placementOf(host, previous) !== 'machine') return;
  // The records in a copied data directory name the processes of the original.
  if ((await findRunningOriginal(world, dataDirectory)) !== undefined) return;
  for (const name of instanceNames(previous, 'kubelet'))
    await stopAllPods(world, { dataDirectory: `${dataDirectory}/${name}` });
}

async function restoreState(
  host: CommandHost,
  path: string,
  { cluster, caPem }: RuntimeChange,
): Promise<void> {
  const { world, terminal } = host;
  const file = await openFile(path);
  try {
    const { keys } = await loadBackup(world, file);
    adaptToTarget(keys, restoreTargetOf(cluster, caPem));
    const plan = { keys, volumes: [], unrestoredDisks: [], members: etcdPeerAddresses(cluster) };
    const driver = createStoppedDriver(host, cluster);
    await deferSignals(() =>
      withInterruptSignal((interruptSignal) =>
        runRestore(world, driver, plan, { progress: terminal.progress, interruptSignal }),
      ),
    );
  } finally {
    await file.close();
  }
}
