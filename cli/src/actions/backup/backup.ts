import type { PersistentVolume } from '@kubelab/api';
import { readClusterIfIntact } from '@kubelab/supervisor/cluster';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { requireReplaceableFile } from '@kubelab/world/ownership';
import { withCommandLock } from '../../cluster/command-lock.js';
import { isClusterListening, requireCluster, requireRunning } from '../../cluster/running-cluster.js';
import { type ArchiveContent, describeData, writeArchive } from '../../features/backup/archive.js';
import { ComponentCaller } from '../../features/backup/component-caller.js';
import { writeAtomically } from '../../features/backup/files.adapter.js';
import { listMemberFolders } from '../../features/backup/lost-cluster-file.js';
import { damagedNodeData, runningNodeData, stoppedNodeData } from '../../features/backup/node-data.js';
import {
  type BackupSource,
  listVolumes,
  openSnapshot,
  resolveBackupPath,
} from '../../features/backup/sources.js';
import {
  containerReader,
  folderReader,
  readNewestSnapshot,
  selectReadableCluster,
} from '../../features/backup/survivors.js';
import { VolumeSaver, type VolumeSource } from '../../features/backup/volume-saver.js';
import type { CommandHost } from '../../host/command-host.js';
import { withInterruptSignal } from '../../host/signals.adapter.js';

export interface BackupOptions {
  /** Default: true. */
  readonly volumes?: boolean;
  /** Starting an exercise again replaces its backup. */
  readonly isForExercise?: true;
  /** One or more etcd members, separated by commas. */
  readonly member?: string;
}

/**
 * Implements `kubelab backup`: writes an etcd snapshot and the application's data to a new archive.
 */
export async function backup(
  host: CommandHost,
  dataDirectory: string,
  file: string,
  options: BackupOptions,
): Promise<void> {
  const { world } = host;
  const path = resolveBackupPath(host, file);
  await requireUnusedPath(host, path, options);
  const folders = await findStoppedMembers(host, dataDirectory);
  if (folders !== undefined)
    return backUpStoppedCluster(host, { dataDirectory, folders }, { path, file }, options);
  await withCommandLock(
    host,
    { target: await requireCluster(world, dataDirectory), command: 'backup' },
    async ({ lostSignal }) => {
      // Reads the cluster again, because the previous lock holder may have changed the topology.
      const knownCluster = await requireCluster(world, dataDirectory);
      await requireRunning(world, knownCluster);
      const caller = new ComponentCaller(host.createWireContext('kubelab'), knownCluster);
      await withInterruptSignal((interruptSignal) => {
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
    },
  );
}

/**
 * Returns the etcd members of a stopped cluster of processes, or undefined for any other cluster. Their data
 * can be read without cluster.json and without certificates.
 */
async function findStoppedMembers(
  { world }: CommandHost,
  dataDirectory: string,
): Promise<readonly string[] | undefined> {
  const folders = await listMemberFolders(world, dataDirectory);
  if (folders.length === 0) return undefined;
  const known = await selectReadableCluster(world, dataDirectory);
  if (known === undefined) return folders;
  const isElsewhere = known.cluster.containers === true || (await isClusterListening(world, known));
  return isElsewhere ? undefined : instanceNames(known.cluster, 'etcd-raft');
}

async function backUpStoppedCluster(
  host: CommandHost,
  { dataDirectory, folders }: { readonly dataDirectory: string; readonly folders: readonly string[] },
  destination: Destination,
  options: BackupOptions,
): Promise<void> {
  const members = options.member === undefined ? folders : parseMembers(options.member, folders);
  await withCommandLock(host, { target: dataDirectory, command: 'backup' }, async () => {
    const store = await readNewestSnapshot(host, members, folderReader(host, dataDirectory));
    const cluster = await readClusterIfIntact(host.world, dataDirectory);
    const nodeData =
      cluster === undefined ? await damagedNodeData(host, dataDirectory) : stoppedNodeData(host, cluster);
    const source =
      options.volumes === false ? undefined : { ...nodeData, listVolumes: async () => store.volumes };
    await saveArchive(host, destination, { ...store, source }, options);
  });
}

function parseMembers(text: string, members: readonly string[]): string[] {
  const names = text.split(',');
  const unknownName = names.find((name) => !members.includes(name));
  if (unknownName === undefined) return names;
  throw new UsageError(`unknown etcd member '${unknownName}'; choose from: ${members.join(', ')}`, 2);
}

interface Destination {
  readonly path: string;
  /** As the user typed it. */
  readonly file: string;
}

function requireUnusedPath(
  { world }: CommandHost,
  path: string,
  { isForExercise }: BackupOptions,
): Promise<void> {
  return requireReplaceableFile(world.disk, path, isForExercise && '"isForExercise": true');
}

interface BackupContent {
  readonly revision: number;
  readonly snapshot: ArchiveContent['snapshot'];
  readonly volumes: readonly PersistentVolume[];
  /** Undefined if only the objects are saved. */
  readonly source: VolumeSource | undefined;
}

/** Writes the file and reports its content. Rejects with UsageError afterwards if data is missing. */
async function saveArchive(
  host: CommandHost,
  { path, file }: Destination,
  { revision, snapshot, volumes, source }: BackupContent,
  options: BackupOptions,
): Promise<void> {
  const { world, terminal, version } = host;
  const saver = source && new VolumeSaver(source);
  const manifest = {
    version,
    created: new Date(world.clock.nowMs()).toISOString(),
    withVolumes: saver !== undefined,
    withNodeData: saver !== undefined,
    ...(options.isForExercise && { isForExercise: options.isForExercise }),
  };
  async function* readEntries(): AsyncGenerator<Uint8Array> {
    yield* saver?.readEntries(volumes) ?? [];
    // Another command may have written the file in the meantime.
    await requireUnusedPath(host, path, options);
  }
  // Gaps are messages about data that could not be saved.
  const gaps = () => saver?.gaps.toArray() ?? [];
  const bytes = await writeAtomically(
    path,
    writeArchive({ manifest, snapshot, volumes: readEntries(), gaps }),
  );
  for (const note of saver?.notes.toArray() ?? []) terminal.progress(`note: ${note}`);
  for (const gap of gaps()) terminal.progress(`warning: ${gap}`);
  const dataText = saver === undefined ? '' : ` and ${describeData([...saver.savedPaths])}`;
  terminal.print(`saved revision ${revision}${dataText} in ${file} (${(bytes / 2 ** 20).toFixed(1)} MiB)`);
  if (gaps().length > 0)
    throw new UsageError(
      `${file} is incomplete: the data named in the warnings is missing, but the rest can be restored. If files changed during the backup, stop their pods and back up to a new file`,
    );
}

/** Reads from the leader, or from the disks of the members that the user has named. */
async function readStore(source: BackupSource, memberList: string | undefined) {
  if (memberList === undefined) {
    const { member, revision, ...snapshot } = await openSnapshot(source);
    return { revision, snapshot, volumes: await listVolumes(source, { member, revision }) };
  }
  const { host, caller } = source;
  const { cluster } = source.knownCluster;
  const read =
    cluster.containers === true ? containerReader(caller) : folderReader(host, cluster.dataDirectory);
  return readNewestSnapshot(host, parseMembers(memberList, instanceNames(cluster, 'etcd-raft')), read);
}

async function writeBackup(
  cluster: BackupSource,
  destination: Destination,
  options: BackupOptions,
): Promise<void> {
  const nodeData = options.volumes === false ? undefined : await runningNodeData(cluster);
  const store = await readStore(cluster, options.member);
  const source = nodeData && {
    ...nodeData,
    listVolumes: async () =>
      options.member === undefined ? listVolumes(cluster, { member: undefined, revision: 0 }) : store.volumes,
  };
  await saveArchive(cluster.host, destination, { ...store, source }, options);
}
