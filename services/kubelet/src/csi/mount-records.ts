import type { CsiVolumeId } from '@kubelab/api/csi-volumes';
import type { World } from '@kubelab/world';
import { readRecord, writeRecord } from '../runtime/process/files.js';

/**
 * The content of `vol_data.json`: a volume of a pod that may be staged or published. The file is written
 * before the CSI driver is first called and removed after the volume is unmounted, so a restarted kubelet can
 * release the volume.
 */
export interface MountRecord extends CsiVolumeId {
  readonly podKey: string;
  readonly podUid: string;
  /** The volume's name in the pod. */
  readonly name: string;
  readonly isStaged: boolean;
  readonly isAttached: boolean;
}

type MountId = Pick<MountRecord, 'podUid' | 'name'>;

/** The node's CSI mount records, stored on disk and cached in memory. */
export class MountRecords {
  readonly #world: World;
  readonly #directory: string;
  readonly #recordsByFolder = new Map<string, MountRecord>();

  /** `directory` is `csiPaths(dataDirectory).pods`. */
  constructor(world: World, directory: string) {
    this.#world = world;
    this.#directory = directory;
  }

  async load(): Promise<void> {
    const { disk } = this.#world;
    await disk.makeDirectory(this.#directory);
    for (const podUid of await disk.list(this.#directory))
      for (const name of await disk.list(`${this.#directory}/${podUid}`)) {
        const folder = this.#folderOf({ podUid, name });
        const record = await readRecord<MountRecord>(this.#world, `${folder}/vol_data.json`);
        if (record !== undefined) this.#recordsByFolder.set(folder, record);
      }
  }

  list(): MountRecord[] {
    return [...this.#recordsByFolder.values()];
  }

  targetPathOf(mount: MountId): string {
    return `${this.#folderOf(mount)}/mount`;
  }

  async add(record: MountRecord): Promise<void> {
    const folder = this.#folderOf(record);
    if (this.#recordsByFolder.has(folder)) return;
    await this.#world.disk.makeDirectory(folder);
    await writeRecord(this.#world, `${folder}/vol_data.json`, record);
    this.#recordsByFolder.set(folder, record);
  }

  async remove(record: MountRecord): Promise<void> {
    await removeUnmounted(this.#world, this.targetPathOf(record));
    this.#recordsByFolder.delete(this.#folderOf(record));
    const podDirectory = `${this.#directory}/${record.podUid}`;
    if ((await this.#world.disk.list(podDirectory)).length === 0) await this.#world.disk.remove(podDirectory);
  }

  #folderOf({ podUid, name }: MountId): string {
    return `${this.#directory}/${podUid}/${name}`;
  }
}

/**
 * Removes a mount point and its parent folder. Rejects if the mount point is not empty, because the volume
 * may still be mounted.
 */
export async function removeUnmounted({ disk }: World, path: string): Promise<void> {
  if ((await disk.exists(path)) && (await disk.list(path)).length > 0)
    throw new Error(`the driver has left files in ${path}, so the volume may still be mounted`);
  await disk.remove(path.slice(0, path.lastIndexOf('/')));
}
