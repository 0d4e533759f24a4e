import { isLocallyProvisioned, type PersistentVolume } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import type { Message } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import { BoundedLines } from './bounded-lines.js';
import { archivePathOf, volumeNodeOf } from './persistent-volumes.js';

export interface VolumeSource {
  readonly nodes: readonly string[];
  readonly respondingNodes: readonly string[];
  /**
   * True if the nodes are local processes that share one volume directory, so that any node can read any
   * volume.
   */
  readonly isFolderShared: boolean;
  /** Streams a volume's tar entries from a node's kubelet. */
  read(node: string, head: { volume: string; recordedPath: string | undefined }): AsyncIterable<Message>;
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
 * Copies the data of PersistentVolumes into the archive of `kubelab backup --volumes`. A volume that cannot
 * be saved is reported in `gaps` or `notes`.
 */
export class VolumeSaver {
  /** The archive paths of the volumes saved so far. */
  readonly savedPaths = new Set<string>();
  /** Warnings about data that could not be saved, which make the backup incomplete. */
  readonly gaps = new BoundedLines();
  /** Notes about omissions that lose no data. */
  readonly notes = new BoundedLines();
  readonly #source: VolumeSource;

  constructor(source: VolumeSource) {
    this.#source = source;
  }

  /** Rejects with UsageError if a node is down. */
  async *readEntries(volumes: readonly PersistentVolume[]): AsyncGenerator<Uint8Array> {
    for (const volume of volumes) yield* this.#readVolume(volume);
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
    const { nodes, respondingNodes, isFolderShared, read } = this.#source;
    const [path, volumeNode, title] = [archivePathOf(volume), volumeNodeOf(volume), describeVolume(volume)];
    const gaps = isBeingDeleted(volume) ? this.notes : this.gaps;
    // A statically provisioned volume that no PVC has claimed holds no pod data, so skipping it loses
    // nothing.
    const isUnclaimedStatic = volume.spec?.claimRef === undefined && !isLocallyProvisioned(volume);
    if (path === undefined)
      return (isUnclaimedStatic ? this.notes : gaps).add(
        `${title}: its data is outside the cluster's directories; copy it yourself`,
      );
    // Two PersistentVolumes may refer to the same disk.
    if (this.savedPaths.has(path)) return;
    const isOnExternalNode = volumeNode !== undefined && !nodes.includes(volumeNode);
    const externalNodeMessage = `${title}: its data is on ${volumeNode}, which is not a kubelab node`;
    if (isOnExternalNode && !isFolderShared) return gaps.add(externalNodeMessage);
    const node = (isFolderShared ? undefined : volumeNode) ?? respondingNodes[0];
    if (node === undefined || !respondingNodes.includes(node))
      throw new UsageError(
        `the data of ${title} cannot be read, because ${node ?? 'every node'} is down. Start it, or omit --volumes`,
      );
    let hasFolder = false;
    for await (const { head, payload } of read(node, {
      volume: path,
      recordedPath: volume.spec?.hostPath?.path,
    })) {
      hasFolder = true;
      // A message with a JSON `head` is a warning or note from the kubelet. All other messages carry tar
      // data.
      if (isRecord(head)) (head.isGap === true ? gaps : this.notes).add(`${title}: ${head.text}`);
      else {
        this.savedPaths.add(path);
        yield payload;
      }
    }
    if (hasFolder) return;
    // A CSI disk always has a directory, so a missing one means lost data. A local volume has no directory
    // until a pod mounts it.
    if (path.startsWith('disks/')) gaps.add(`${title}: its disk directory is missing`);
    else if (isOnExternalNode) gaps.add(externalNodeMessage);
    else this.notes.add(`${title}: it has no directory, so there is no data to save`);
  }
}
