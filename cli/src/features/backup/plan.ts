import type { PersistentVolume } from '@kubelab/api';
import { BoltError, EditableSnapshot } from '@kubelab/etcd-raft/backup';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { formatCount } from '../../host/words.js';
import { adaptToTarget, requireKubelabKeys } from './adapt.js';
import { type Archive, readArchive } from './archive.js';
import type { OpenFile } from './files.adapter.js';
import { archivePathOf, volumeNodeOf } from './persistent-volumes.js';
import type { RestorePlan } from './run-restore.js';
import { listStoredObjects } from './stored-objects.js';
import { etcdPeerAddresses, restoreTargetOf } from './target.js';
import { type MinorVersions, restoredMinorVersions, versionNotes } from './version.js';

export interface Backup {
  readonly archive: Archive;
  readonly keys: EditableSnapshot;
}

/** Checks the whole file, and loads the etcd keys of its snapshot. Rejects with UsageError. */
export async function loadBackup(world: World, file: OpenFile): Promise<Backup> {
  const archive = await readArchive(file);
  const keys = await EditableSnapshot.load(world, archive.snapshot).catch((error: unknown) => {
    if (!(error instanceof BoltError)) throw error;
    const isTruncated = error.message.includes('no hash at its end');
    throw new UsageError(
      isTruncated ? `${file.path} is damaged: it is truncated (the final hash is missing)` : error.message,
    );
  });
  requireKubelabKeys(keys, file.path);
  return { archive, keys };
}

/** Describes the backup for messages, for example `the backup of 2026-12-26 23:10:05 UTC`. */
export function describeBackup({ archive: { manifest }, keys }: Backup): string {
  if (manifest === undefined) return `the snapshot of revision ${keys.revision}`;
  return `the backup of ${manifest.created.slice(0, 19).replace('T', ' ')} UTC`;
}

export interface PlanOptions {
  readonly cluster: ClusterOptions;
  readonly caPem: string;
  readonly withVolumes: boolean;
}

/**
 * Plans a restore: rewrites the backup's objects for the target cluster, and selects the volumes to restore.
 * `notes` are printed for the user. Throws UsageError if the backup's objects cannot work in that cluster.
 */
export function planRestore(
  { archive, keys }: Backup,
  { cluster, caPem, withVolumes }: PlanOptions,
): RestorePlan & { readonly notes: readonly string[]; readonly minors: MinorVersions } {
  const minors = restoredMinorVersions(keys, cluster, caPem);
  const target = restoreTargetOf(cluster, caPem);
  const notes = adaptToTarget(keys, target).map((difference) => `this cluster has ${difference}`);
  notes.push(...versionNotes(minors));
  const allVolumes = listStoredObjects<PersistentVolume>(keys, 'core/persistentvolumes/');
  // Deduplicates by path, because two PersistentVolumes may refer to the same disk.
  const volumesByPath = new Map(allVolumes.map((volume) => [archivePathOf(volume) ?? '', volume]));
  const volumes = [...volumesByPath].flatMap(([path, volume]) => {
    const entries = withVolumes ? archive.volumes.get(path) : undefined;
    const node = volumeNodeOf(volume);
    return entries === undefined ? [] : [{ path, entries, node: target.nodes.find((name) => name === node) }];
  });
  if (volumes.length > 0 && target.nodes.length === 0)
    throw new UsageError('this cluster has no node to hold the volume data; add one, or use --no-volumes');
  if (volumes.length > 0)
    notes.push(
      `all pods are restarted, and the data of ${formatCount(volumes.length, 'volume')} is replaced`,
    );
  if (allVolumes.length > volumes.length)
    notes.push(
      `the data of ${formatCount(allVolumes.length - volumes.length, 'volume')} is not restored; existing data is left unchanged, and other volumes are empty`,
    );
  // `gaps` describes the volume data that could not be saved when the backup was made.
  if (withVolumes) notes.push(...archive.gaps.map((gap) => `the backup is incomplete: ${gap}`));
  const unrestoredDisks = [...volumesByPath.keys()].filter(
    (path) => path.startsWith('disks/') && !(withVolumes && archive.volumes.has(path)),
  );
  return {
    keys,
    volumes,
    unrestoredDisks: target.nodes.length > 0 ? unrestoredDisks : [],
    members: etcdPeerAddresses(cluster),
    notes,
    minors,
  };
}
