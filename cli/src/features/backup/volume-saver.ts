import { posix } from 'node:path';
import { isLocallyProvisioned, type PersistentVolume } from '@kubelab/api';
import { type BackupWarning, loadedImagesPath } from '@kubelab/kubelet/backup';
import { BoundedLines } from './bounded-lines.js';
import { archivePathOf, volumeNodeOf } from './persistent-volumes.js';

export interface VolumeSource {
  readonly nodes: readonly string[];
  /**
   * True if the nodes are local processes that share one volume directory, so that any node can read any
   * volume.
   */
  readonly isFolderShared: boolean;
  /** The user's own folders: their real paths, and the paths at which the nodes see them. */
  readonly sharedFolders: readonly { readonly hostPath: string; readonly containerPath: string }[];
  /** Streams a volume's tar entries from a node, or from any node. Fails with UsageError if it cannot. */
  read(
    node: string | undefined,
    head: { readonly volume: string; readonly recordedPath?: string | undefined },
  ): AsyncIterable<Uint8Array | BackupWarning>;
  /** Returns the PersistentVolumes that exist now. */
  listVolumes(): Promise<readonly PersistentVolume[]>;
}

function describeVolume({ metadata, spec }: PersistentVolume): string {
  const claim = spec?.claimRef;
  return claim === undefined ? `the volume ${metadata.name}` : `the PVC ${claim.namespace}/${claim.name}`;
}

const isBeingDeleted = ({ spec, status }: PersistentVolume) =>
  status?.phase === 'Released' && spec?.persistentVolumeReclaimPolicy === 'Delete';

/**
 * Copies PersistentVolumes, the nodes' hostPath data and loaded images into a backup. Whatever cannot be
 * saved is reported in `gaps` or `notes`.
 */
export class VolumeSaver {
  /** The archive paths saved so far. */
  readonly savedPaths = new Set<string>();
  /** Warnings about data that could not be saved, which make the backup incomplete. */
  readonly gaps = new BoundedLines();
  /** Notes about omissions that lose no data. */
  readonly notes = new BoundedLines();
  readonly #source: VolumeSource;

  constructor(source: VolumeSource) {
    this.#source = source;
  }

  async *readEntries(volumes: readonly PersistentVolume[]): AsyncGenerator<Uint8Array> {
    for (const volume of volumes) yield* this.#readVolume(volume);
    for (const node of this.#source.nodes)
      yield* this.#copy(node, { volume: `host-paths/${node}` }, `the hostPath data of ${node}`, this.gaps);
    yield* this.#copy(undefined, { volume: loadedImagesPath }, 'the loaded images', this.gaps);
    for (const path of new Set(this.#source.sharedFolders.map(({ hostPath }) => hostPath)))
      this.notes.add(`${path} is a folder of your machine that the nodes share, so it is not saved`);
    if (volumes.length === 0) return;
    const remainingVolumes = (await this.#source.listVolumes()).filter((volume) => !isBeingDeleted(volume));
    const remainingNames = new Set(remainingVolumes.map(({ metadata }) => metadata.name));
    for (const volume of volumes)
      if (!isBeingDeleted(volume) && !remainingNames.has(volume.metadata.name))
        this.gaps.add(
          `${describeVolume(volume)}: it was deleted during the backup, so its data may be missing`,
        );
  }

  async *#readVolume(volume: PersistentVolume): AsyncGenerator<Uint8Array> {
    const { nodes, isFolderShared } = this.#source;
    const [path, volumeNode, title] = [archivePathOf(volume), volumeNodeOf(volume), describeVolume(volume)];
    const gaps = isBeingDeleted(volume) ? this.notes : this.gaps;
    // A statically provisioned volume that no PVC has claimed holds no pod data, so skipping it loses
    // nothing.
    const isUnclaimedStatic = volume.spec?.claimRef === undefined && !isLocallyProvisioned(volume);
    if (this.#isInHostPaths(volume)) return;
    if (path === undefined)
      return (isUnclaimedStatic ? this.notes : gaps).add(
        `${title}: its data is outside the cluster's directories; copy it yourself`,
      );
    // Two PersistentVolumes may refer to the same disk.
    if (this.savedPaths.has(path)) return;
    const isOnExternalNode = volumeNode !== undefined && !nodes.includes(volumeNode);
    const externalNodeMessage = `${title}: its data is on ${volumeNode}, which is not a kubelab node`;
    if (isOnExternalNode && !isFolderShared) return gaps.add(externalNodeMessage);
    const head = { volume: path, recordedPath: volume.spec?.hostPath?.path };
    if (yield* this.#copy(isFolderShared ? undefined : volumeNode, head, title, gaps)) return;
    // A CSI disk always has a directory, so a missing one means lost data. A local volume has no directory
    // until a pod mounts it.
    if (path.startsWith('disks/')) gaps.add(`${title}: its disk directory is missing`);
    else if (isOnExternalNode) gaps.add(externalNodeMessage);
    else this.notes.add(`${title}: it has no directory, so there is no data to save`);
  }

  /** Whether this is a volume that the user created for a path of kubelab's nodes. */
  #isInHostPaths(volume: PersistentVolume): boolean {
    const { nodes, sharedFolders } = this.#source;
    const path = (volume.spec?.hostPath ?? volume.spec?.local)?.path;
    const node = volumeNodeOf(volume);
    if (path === undefined || isLocallyProvisioned(volume) || (node !== undefined && !nodes.includes(node)))
      return false;
    return !sharedFolders.some(({ containerPath }) =>
      posix.join(path, '/').startsWith(posix.join(containerPath, '/')),
    );
  }

  /** Returns whether the node has sent anything. */
  async *#copy(
    node: string | undefined,
    head: Parameters<VolumeSource['read']>[1],
    title: string,
    gaps: BoundedLines,
  ): AsyncGenerator<Uint8Array, boolean> {
    let hasFolder = false;
    for await (const part of this.#source.read(node, head)) {
      hasFolder = true;
      if (part instanceof Uint8Array) {
        this.savedPaths.add(head.volume);
        yield part;
      } else (part.isGap ? gaps : this.notes).add(`${title}: ${part.text}`);
    }
    return hasFolder;
  }
}
