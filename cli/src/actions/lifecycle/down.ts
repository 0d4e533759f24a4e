import { examineDirectory } from '@kubelab/component/examine-host';
import { isFailure } from '@kubelab/component/host-conditions';
import {
  type ClusterOptions,
  clusterPaths,
  DamagedClusterFile,
  imageStorePath,
  placementOf,
  readCluster,
  registryConfigPath,
} from '@kubelab/supervisor/cluster';
import { stopWithDockerAdvice, wipeWithDockerAdvice } from '@kubelab/supervisor/control';
import { unblockRanges } from '@kubelab/supervisor/processes';
import { removeContainerFiles, removeImageFiles, removeStaleCgroup } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { describePaths } from '@kubelab/world/ownership';
import { lockCluster } from '../../cluster/cluster-lock.js';
import { withCommandLock } from '../../cluster/command-lock.js';
import { containerDataDirectory } from '../../cluster/data-directory.js';
import {
  claimDataDirectory,
  divideDataDirectory,
  readOwnership,
  releaseDataDirectory,
} from '../../cluster/data-ownership.js';
import { findLockingCluster, findOtherCluster, findRunningOriginal } from '../../cluster/identity.js';
import { findRunningComposeCluster } from '../../cluster/running-cluster.js';
import { readStopNote } from '../../cluster/stop-notes.js';
import { unmergeKubeconfig } from '../../features/kubeconfig/user-kubeconfig.js';
import { withOverloadNotice } from '../../features/lifecycle/overload-notice.js';
import {
  stopClusterWithoutFiles,
  stopManualCluster,
  stopOrphanedPods,
  stopSupervisor,
} from '../../features/lifecycle/shutdown.js';
import type { CommandHost } from '../../host/command-host.js';
import { deferSignals } from '../../host/signals.adapter.js';

/**
 * Stops the cluster of a data directory, whether it runs in this terminal or in the background. With `wipe`,
 * also deletes its data. It is not an error if there is no cluster.
 */
export async function down(
  host: CommandHost,
  dataDirectory: string,
  options: { wipe: boolean },
): Promise<void> {
  const { world, terminal } = host;
  /** The error that tells the user to stop the cluster with Docker Compose. */
  const useComposeError = new UsageError(options.wipe ? wipeWithDockerAdvice : stopWithDockerAdvice);
  if (dataDirectory === containerDataDirectory) throw useComposeError;
  const isComposeRunning = (await findRunningComposeCluster(world, dataDirectory)) !== undefined;
  // A cluster.json in any other folder belongs to another program.
  const isDataDirectory = (await readOwnership(world.disk, dataDirectory)).is !== 'unclaimed';
  const stored = isDataDirectory ? await readClusterOrDamage(host, dataDirectory) : undefined;
  const wasRunningWithoutFile =
    (stored === undefined || stored instanceof DamagedClusterFile) &&
    (await stopClusterWithoutFiles(host, dataDirectory));
  if (stored instanceof DamagedClusterFile && !options.wipe) {
    if (!wasRunningWithoutFile) throw stored;
    terminal.progress(`warning: ${stored.message}`);
    return terminal.print('the cluster is down; its state is kept');
  }
  const hasComposeFolder = isDataDirectory && (await world.disk.exists(clusterPaths(dataDirectory).compose));
  if (stored === undefined && !(options.wipe && isDataDirectory && !hasComposeFolder)) {
    if (wasRunningWithoutFile)
      terminal.print(`stopped a cluster whose files are no longer in ${dataDirectory}`);
    const stopNote = await readStopNote(host, dataDirectory);
    if (stopNote !== undefined) terminal.progress(`note: ${stopNote}`);
    if (isComposeRunning || (hasComposeFolder && options.wipe)) throw useComposeError;
    terminal.print(hasComposeFolder ? stopWithDockerAdvice : `there is no cluster in ${dataDirectory}`);
    if (options.wipe && (await world.disk.exists(dataDirectory)))
      throw new UsageError(
        `${dataDirectory} does not look like a kubelab data directory; nothing was changed`,
      );
    return;
  }
  const cluster =
    stored === undefined || stored instanceof DamagedClusterFile ? ('damaged' as const) : stored;
  // The locks are files, which a full or read-only disk may refuse. The cluster must stop nevertheless.
  const isDiskUnusable = examineDirectory(dataDirectory, {}).some(
    (found) => found.subject === 'disk' && isFailure(found),
  );
  const wasStoppedEarly =
    wasRunningWithoutFile ||
    (isDiskUnusable && cluster !== 'damaged' && (await stopSupervisor(host, cluster)));
  if (wasStoppedEarly && !options.wipe) return terminal.print('the cluster is down; its state is kept');
  if (isDiskUnusable && options.wipe && (await findLockingCluster(dataDirectory)) === undefined)
    for (const path of (await divideDataDirectory(world.disk, dataDirectory)).own)
      if (topFolderOf(path) === 'logs') await world.disk.remove(`${dataDirectory}/${path}`);
  const shutdownContext = { dataDirectory, cluster, isComposeRunning, useComposeError, wasStoppedEarly };
  await withCommandLock(host, { target: dataDirectory, command: 'down' }, () =>
    deferSignals(() => stopCluster(host, shutdownContext, options)),
  );
}

function readClusterOrDamage(
  { world }: CommandHost,
  dataDirectory: string,
): Promise<ClusterOptions | DamagedClusterFile | undefined> {
  return readCluster(world, dataDirectory).catch((error: unknown) => {
    if (error instanceof DamagedClusterFile) return error;
    throw error;
  });
}

const topFolderOf = (path: string): string => path.replace(/\/.*/s, '');

interface ShutdownContext {
  readonly dataDirectory: string;
  /** `damaged` also stands for a data directory without cluster.json. */
  readonly cluster: ClusterOptions | 'damaged';
  readonly isComposeRunning: boolean;
  readonly wasStoppedEarly: boolean;
  readonly useComposeError: UsageError;
}

async function stopCluster(
  host: CommandHost,
  shutdownContext: ShutdownContext,
  options: { wipe: boolean },
): Promise<void> {
  const { world, terminal } = host;
  const { dataDirectory, cluster, isComposeRunning, useComposeError } = shutdownContext;
  const didStopCluster =
    shutdownContext.wasStoppedEarly ||
    (cluster !== 'damaged' &&
      (await withOverloadNotice(
        host,
        cluster.byHand ? stopManualCluster(host, dataDirectory) : stopSupervisor(host, cluster),
      )));
  if (isComposeRunning && !didStopCluster) throw useComposeError;
  // An unresponsive supervisor may still be running. It then holds this lock, which prevents the removal of
  // its pods and data.
  const lock = await lockCluster(host, dataDirectory, {
    holder: "'kubelab down'",
    advice: 'It is not responding: stop that process, then try again',
  });
  try {
    // With a damaged cluster.json, this could be a `kubelab by-hand` cluster, whose components must be
    // stopped explicitly.
    if (cluster === 'damaged') await stopManualCluster(host, dataDirectory);
    // In a copy of a running cluster's directory, the pods' UIDs also name the original's memory volumes.
    if ((await findRunningOriginal(world, dataDirectory)) === undefined)
      await removeLeftovers(host, dataDirectory, cluster);
    const stateNote = options.wipe ? '' : '; its state is kept';
    terminal.print(didStopCluster ? `the cluster is down${stateNote}` : 'no cluster was running');
    if (isComposeRunning)
      terminal.progress("the Docker Compose cluster is still running; stop it with 'docker compose stop'");
    // If the wipe is interrupted, only the marker may be left to identify the folder.
    await claimDataDirectory(world.disk, dataDirectory);
    if (options.wipe) await wipe(host, shutdownContext);
  } finally {
    await lock.release();
  }
}

/** Deletes the cluster's files, and keeps the user's. */
async function wipe(
  host: CommandHost,
  { dataDirectory, cluster, isComposeRunning }: ShutdownContext,
): Promise<void> {
  const { world, terminal } = host;
  // The placement says whether the cluster ran directly on the machine or in separate Linux namespaces.
  const placement = cluster === 'damaged' ? undefined : placementOf(host, cluster);
  const composePaths = [clusterPaths(dataDirectory).compose, registryConfigPath(dataDirectory)];
  const { own, kept } = await divideDataDirectory(world.disk, dataDirectory);
  for (const path of own) {
    const topFolder = `${dataDirectory}/${topFolderOf(path)}`;
    if (isComposeRunning && composePaths.includes(topFolder)) continue;
    const remove = topFolder === imageStorePath(dataDirectory) ? removeImageFiles : removeContainerFiles;
    await remove(host, `${dataDirectory}/${path}`, placement);
  }
  if (!isComposeRunning) await releaseDataDirectory(world.disk, dataDirectory);
  const exceptions = [...(isComposeRunning ? ['the Docker Compose files'] : []), ...kept];
  terminal.print(
    `removed ${dataDirectory}${exceptions.length > 0 ? `, except for ${describePaths(exceptions)}` : ''}`,
  );
}

/**
 * Cleans up after a killed supervisor. Components exit with the supervisor, but pods that run directly on the
 * machine survive. If the cluster ran in separate Linux namespaces, the kernel has killed its pods and only
 * the cgroup remains.
 */
async function removeLeftovers(
  host: CommandHost,
  dataDirectory: string,
  cluster: ClusterOptions | 'damaged',
): Promise<void> {
  const isOnMachine = cluster === 'damaged' || placementOf(host, cluster) === 'machine';
  if (isOnMachine) await stopOrphanedPods(host, dataDirectory);
  else await removeStaleCgroup({ dataDirectory, isRoot: host.uid === 0 });
  // The routes are identified by the port, which another cluster may be using now.
  if (cluster !== 'damaged' && isOnMachine && (await findOtherCluster(cluster)) === undefined)
    await unblockRanges(host.world, cluster);
  await unmergeKubeconfig(host, dataDirectory);
}
