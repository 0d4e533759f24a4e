import type { PersistentVolume } from '@kubelab/api';
import { BoltError, EditableSnapshot } from '@kubelab/etcd-raft/backup';
import { loadedImagesPath } from '@kubelab/kubelet/backup';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { pluralize } from '@kubelab/world/helpers';
import { adaptToTarget, requireKubelabKeys } from './adapt.js';
import type { OpenFile } from './archive.js';
import { type Archive, describeData, readArchive } from './archive.js';
import { archivePathOf, volumeNodeOf } from './persistent-volumes.js';
import type { PlannedVolume, RestorePlan } from './run-restore.js';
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

/** Says which of the application's data a backup was never meant to contain. */
export function describeOmissions({ manifest }: Archive): string[] {
  if (manifest?.withVolumes !== true)
    return ['this backup has only objects; it lacks the data of volumes, hostPath data and loaded images'];
  return manifest.withNodeData
    ? []
    : ['this backup is from an earlier release; it lacks hostPath data and loaded images'];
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
  notes.push(...versionNotes(minors), ...describeOmissions(archive));
  const allVolumes = listStoredObjects<PersistentVolume>(keys, 'core/persistentvolumes/');
  // Deduplicates by path, because two PersistentVolumes may refer to the same disk.
  const volumesByPath = new Map(allVolumes.map((volume) => [archivePathOf(volume) ?? '', volume]));
  const persistentVolumes = [...volumesByPath].flatMap(([path, volume]) => {
    const entries = withVolumes ? archive.volumes.get(path) : undefined;
    const node = volumeNodeOf(volume);
    return entries === undefined ? [] : [{ path, entries, node: target.nodes.find((name) => name === node) }];
  });
  const volumes: PlannedVolume[] = [...persistentVolumes];
  for (const [path, entries] of withVolumes ? archive.volumes : []) {
    const node = /^host-paths\/(.*)/.exec(path)?.[1];
    if (path === loadedImagesPath || target.nodes.includes(node ?? '')) volumes.push({ path, entries, node });
    else if (archive.nodesWithFiles.has(node ?? ''))
      throw new UsageError(
        `the backup has hostPath files of ${node}, which this cluster lacks; add that node, or restore only the objects with --no-volumes`,
      );
  }
  if (volumes.length > 0 && target.nodes.length === 0)
    throw new UsageError('this cluster has no node to hold the volume data; add one, or use --no-volumes');
  if (volumes.length > 0)
    notes.push(
      `all pods are restarted, and the data of ${describeData(volumes.map(({ path }) => path))} is replaced`,
    );
  // The data of a static hostPath or local volume is part of its node's hostPath data.
  const hasNodeData = withVolumes && archive.manifest?.withNodeData === true;
  const unrestoredCount =
    allVolumes.filter((volume) => !hasNodeData || archivePathOf(volume) !== undefined).length -
    persistentVolumes.length;
  if (unrestoredCount > 0)
    notes.push(
      `the data of ${pluralize(unrestoredCount, 'volume')} is not restored; existing data is left unchanged, and other volumes are empty`,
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
