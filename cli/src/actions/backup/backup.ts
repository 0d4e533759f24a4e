import { volumeMethods } from '@kubelab/kubelet/backup';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { withCommandLock } from '../../cluster/command-lock.js';
import { requireCluster, requireRunning } from '../../cluster/running-cluster.js';
import { writeArchive } from '../../features/backup/archive.js';
import { ComponentCaller } from '../../features/backup/component-caller.js';
import { writeAtomically } from '../../features/backup/files.adapter.js';
import {
  type BackupSource,
  findRespondingNodes,
  listVolumes,
  openSnapshot,
  resolveBackupPath,
} from '../../features/backup/sources.js';
import { VolumeSaver } from '../../features/backup/volume-saver.js';
import type { CommandHost } from '../../host/command-host.js';
import { withInterruptSignal } from '../../host/signals.adapter.js';
import { formatCount } from '../../host/words.js';

export interface BackupOptions {
  readonly volumes: boolean;
  readonly member?: string;
}

/**
 * Implements `kubelab backup`: writes an etcd snapshot, and optionally the data of volumes, to an archive.
 */
export async function backup(
  host: CommandHost,
  dataDirectory: string,
  file: string,
  options: BackupOptions,
): Promise<void> {
  const { world } = host;
  const path = resolveBackupPath(host, file);
  await withCommandLock(
    host,
    { target: await requireCluster(world, dataDirectory), command: 'backup' },
    async ({ lostSignal }) => {
      // Reads the cluster again, because the previous lock holder may have changed the topology.
      const knownCluster = await requireCluster(world, dataDirectory);
      await requireRunning(world, knownCluster);
      const caller = new ComponentCaller(host.createWireContext('kubelab'), knownCluster);
      const isComplete = await withInterruptSignal((interruptSignal) => {
        // On Ctrl-C or loss of the lock, closes the connections. The pending call then fails, and the
        // unfinished file is removed.
        for (const signal of [interruptSignal, lostSignal])
          signal?.addEventListener('abort', () => void caller.close());
        return writeBackup({ host, knownCluster, caller }, { path, file }, options).catch(
          (error: unknown) => {
            lostSignal?.throwIfAborted();
            throw interruptSignal.aborted
              ? new UsageError(`interrupted; ${file} was not written`, 130)
              : error;
          },
        );
      }).finally(() => caller.close());
      if (!isComplete)
        throw new UsageError(
          `${file} is incomplete: the data named in the warnings is missing, but the rest can be restored. If files changed during the backup, stop their pods and back up again`,
        );
    },
  );
}

/** Returns whether the backup is complete. */
async function writeBackup(
  source: BackupSource,
  { path, file }: { readonly path: string; readonly file: string },
  options: BackupOptions,
): Promise<boolean> {
  const { host, knownCluster, caller } = source;
  const { world, terminal } = host;
  const { member, revision, ...snapshot } = await openSnapshot(source, options.member);
  const allVolumes = await listVolumes(source, { member, revision });
  const volumesToSave = options.volumes ? allVolumes : [];
  const saver = new VolumeSaver({
    nodes: instanceNames(knownCluster.cluster, 'kubelet'),
    respondingNodes: volumesToSave.length === 0 ? [] : await findRespondingNodes(source),
    isFolderShared: knownCluster.cluster.containers !== true,
    read: (node, head) => caller.download(node, volumeMethods.read, head),
    listVolumes: () => listVolumes(source, { member: options.member, revision: 0 }),
  });
  const created = new Date(world.clock.nowMs()).toISOString();
  const manifest = { version: host.version, created, withVolumes: options.volumes };
  // Gaps are messages about volume data that could not be saved.
  const gaps = () => saver.gaps.toArray();
  const archiveBytes = await writeAtomically(
    path,
    writeArchive({ manifest, snapshot, volumes: saver.readEntries(volumesToSave), gaps }),
  );
  for (const note of saver.notes.toArray()) terminal.progress(`note: ${note}`);
  for (const gap of gaps()) terminal.progress(`warning: ${gap}`);
  const volumesText = options.volumes ? ` and ${formatCount(saver.savedPaths.size, 'volume')}` : '';
  terminal.print(
    `saved revision ${revision}${volumesText} in ${file} (${(archiveBytes / 2 ** 20).toFixed(1)} MiB)`,
  );
  if (!options.volumes && allVolumes.length > 0)
    terminal.progress(
      `the data of ${formatCount(allVolumes.length, 'volume')} is not included; add --volumes to include it`,
    );
  return gaps().length === 0;
}
