import type { KnownCluster } from '@kubelab/supervisor/cluster';
import { containersDownAdvice, NoSupervisorError } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { lockCluster } from '../../cluster/cluster-lock.js';
import { withCommandLock } from '../../cluster/command-lock.js';
import { containerDataDirectory } from '../../cluster/data-directory.js';
import { claimDataDirectory, requireDataDirectory } from '../../cluster/data-ownership.js';
import { isSupervisorRunning, requireSameRelease } from '../../cluster/running-cluster.js';
import type { OpenFile } from '../../features/backup/archive.js';
import { readChunks } from '../../features/backup/archive.js';
import { hasTerminal, openFile, writeAtomically } from '../../features/backup/files.adapter.js';
import { listMemberFolders } from '../../features/backup/lost-cluster-file.js';
import { pendingBackupPaths } from '../../features/backup/pending-backup.js';
import {
  type Backup,
  describeBackup,
  describeOmissions,
  loadBackup,
  planRestore,
} from '../../features/backup/plan.js';
import { runRestore } from '../../features/backup/run-restore.js';
import { RunningClusterDriver } from '../../features/backup/running-cluster-driver.js';
import { resolveBackupPath } from '../../features/backup/sources.js';
import { createStoppedDriver } from '../../features/backup/stopped-cluster-driver.js';
import { selectReadableCluster } from '../../features/backup/survivors.js';
import { requireNoDockerSteps } from '../../features/compose/pending-docker-work.js';
import type { CommandHost } from '../../host/command-host.js';
import { withInterruptSignal } from '../../host/signals.adapter.js';

export interface RestoreOptions {
  readonly yes: boolean;
  /** Whether to restore volume data. By default it is restored if the backup contains any. */
  readonly volumes?: boolean;
}

/**
 * Implements `kubelab restore`: replaces the cluster's data with a backup. If there is no cluster, stages the
 * backup for the first `kubelab up`.
 */
export async function restore(
  host: CommandHost,
  dataDirectory: string,
  fileName: string,
  options: RestoreOptions,
): Promise<void> {
  const file = await openFile(resolveBackupPath(host, fileName));
  try {
    const backup = await loadBackup(host.world, file);
    if (options.volumes === true && backup.archive.manifest?.withVolumes !== true)
      throw new UsageError(`${fileName} contains no volume data`);
    if (dataDirectory !== containerDataDirectory) await requireDataDirectory(host.world.disk, dataDirectory);
    const known = await selectReadableCluster(host.world, dataDirectory);
    if (known !== undefined) await requireSameRelease(host.world, known);
    if (known === undefined) await stageForFirstStart(host, { dataDirectory, file, backup }, options);
    // A restore does not wait for the lock, because it would overwrite the result of the other command.
    else
      await withCommandLock(host, { target: known, command: 'restore', waitMs: 0 }, ({ lostSignal }) =>
        restoreInto(host, { known, lostSignal }, backup, options),
      );
  } finally {
    await file.close();
  }
}

/** Restores into an existing cluster, running or stopped. `lostSignal` aborts if the command lock is lost. */
async function restoreInto(
  host: CommandHost,
  { known, lostSignal }: { readonly known: KnownCluster; readonly lostSignal: AbortSignal | undefined },
  backup: Backup,
  options: RestoreOptions,
): Promise<void> {
  const { world, terminal } = host;
  const { cluster, tls } = known;
  const isClusterRunning = await isSupervisorRunning(world, known);
  if (!isClusterRunning && (cluster.containers === true || cluster.byHand))
    throw new NoSupervisorError(cluster);
  await requireNoDockerSteps(world, cluster);
  const plan = planRestore(backup, { cluster, caPem: tls.caPem, withVolumes: options.volumes !== false });
  for (const note of plan.notes) terminal.progress(`note: ${note}`);
  const location = cluster.containers === true ? 'docker compose' : cluster.dataDirectory;
  await confirm(
    host,
    options,
    `Replace all objects of the cluster in ${location} with ${describeBackup(backup)}? Later changes will be lost.`,
  );
  if (cluster.containers !== true) await claimDataDirectory(world.disk, cluster.dataDirectory);
  const lock = isClusterRunning ? undefined : await lockForRestore(host, cluster.dataDirectory);
  const backupInfo = {
    name: describeBackup(backup),
    isFromThisRelease: backup.archive.manifest?.version === host.version,
    minors: plan.minors,
  };
  // The driver carries out the steps of the restore, on either a running or a stopped cluster.
  const driver = isClusterRunning
    ? new RunningClusterDriver(host, known, backupInfo)
    : createStoppedDriver(host, cluster);
  try {
    // Removes a backup left by an interrupted first start. Otherwise the next start would restore that stale
    // backup over the data restored now.
    if (!isClusterRunning)
      for (const path of Object.values(pendingBackupPaths(cluster.dataDirectory)))
        await world.disk.remove(path);
    await withInterruptSignal((interruptSignal) =>
      runRestore(world, driver, plan, { progress: terminal.progress, interruptSignal, lostSignal }),
    );
  } finally {
    await driver.close();
    await lock?.release();
  }
  terminal.print(`restored ${describeBackup(backup)}`);
  if (!isClusterRunning) terminal.progress("run 'kubelab up' to start the cluster");
}

function lockForRestore(host: CommandHost, dataDirectory: string) {
  return lockCluster(host, dataDirectory, {
    holder: "'kubelab restore'",
    advice: 'Try again once that process has finished starting or has exited',
  });
}

async function confirm(host: CommandHost, { yes }: RestoreOptions, question: string): Promise<void> {
  if (yes) return;
  if (!hasTerminal())
    throw new UsageError('cannot ask for confirmation without a terminal; add --yes. Nothing was restored');
  host.terminal.progress(`${question} [y/N]`);
  if (!/^y(es)?$/i.test((await host.readLine())?.trim() ?? '')) throw new UsageError('nothing was restored');
}

/**
 * Copies the backup into the data directory for `kubelab up` to restore, because only that command knows the
 * port, the runtime and the components of a new cluster.
 */
async function stageForFirstStart(
  host: CommandHost,
  { dataDirectory, file, backup }: { dataDirectory: string; file: OpenFile; backup: Backup },
  options: RestoreOptions,
): Promise<void> {
  const { world, terminal } = host;
  if (dataDirectory === containerDataDirectory) throw new UsageError(containersDownAdvice);
  for (const note of describeOmissions(backup.archive)) terminal.progress(`note: ${note}`);
  await confirm(
    host,
    options,
    (await listMemberFolders(world, dataDirectory)).length > 0
      ? `Replace all objects in ${dataDirectory} with ${describeBackup(backup)}? Later changes will be lost.`
      : `There is no cluster in ${dataDirectory}. Create a new one there from ${describeBackup(backup)}?`,
  );
  await claimDataDirectory(world.disk, dataDirectory);
  const lock = await lockForRestore(host, dataDirectory);
  try {
    const paths = pendingBackupPaths(dataDirectory);
    for (const path of Object.values(paths)) await world.disk.remove(path);
    const path = options.volumes === false ? paths.withoutVolumes : paths.withVolumes;
    await writeAtomically(path, readChunks(file, { from: 0, to: file.sizeBytes }));
  } finally {
    await lock.release();
  }
  terminal.print(`${describeBackup(backup)} is in ${dataDirectory}`);
  terminal.progress("run 'kubelab up', with any options, to start a new cluster from it");
}
