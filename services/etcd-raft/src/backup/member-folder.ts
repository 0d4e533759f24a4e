import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { verifyTrailingHash } from '../bolt/with-hash.js';
import { restoreSnapshot } from '../server/bootstrap/restore-snapshot.js';
import type { NewStore, RestorableMember, StoredSnapshot } from './contract.js';
import { readStoredState } from './stored-state.js';

/**
 * A marker file that keeps the member from using its data during a restore. It contains the id of the restore
 * attempt.
 */
const fenceFileName = 'restoring';
const stagedFileName = (id: string) => `staged-${id}.db`;
const isStagedFile = (name: string) => name.startsWith('staged-');
/**
 * The files and directories that a restore deletes. member.json comes first, so that a crash cannot leave the
 * member's id on disk without its WAL.
 */
const dataEntries = ['member.json', 'wal', 'wal-end.json', 'wal-lost', 'wal-diverged', 'snapshots', 'state'];

export const isFenced = ({ disk }: World, directory: string): Promise<boolean> =>
  disk.exists(`${directory}/${fenceFileName}`);

export interface MemberFolderOptions {
  readonly name: string;
  readonly directory: string;
  readonly log: Logger;
}

/** Carries out a restore in a member's data directory. The caller of install() holds the directory's lock. */
export class MemberFolder implements RestorableMember {
  readonly #world: World;
  readonly #options: MemberFolderOptions;

  constructor(world: World, options: MemberFolderOptions) {
    this.#world = world;
    this.#options = options;
  }

  /** See readStoredState(). */
  read(): Promise<StoredSnapshot> {
    return readStoredState(this.#world, this.#options);
  }

  async stage(id: string, snapshot: AsyncIterable<Uint8Array>): Promise<void> {
    const { disk } = this.#world;
    const { directory } = this.#options;
    await disk.makeDirectory(directory, { private: true });
    for (const name of (await disk.list(directory)).filter(isStagedFile))
      await disk.remove(this.#pathOf(name));
    const file = await disk.open(this.#pathOf(stagedFileName(id)), { create: true });
    try {
      let position = 0;
      const damagedError = () => new Error('the copy of the backup is damaged');
      for await (const chunk of verifyTrailingHash(snapshot, damagedError)) {
        await file.write(position, [chunk]);
        position += chunk.byteLength;
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await disk.syncDirectory(directory);
  }

  unstage(id: string): Promise<void> {
    return this.#world.disk.remove(this.#pathOf(stagedFileName(id)));
  }

  async fence(id: string): Promise<void> {
    await this.#world.disk.makeDirectory(this.#options.directory, { private: true });
    await this.#world.disk.writeFileAtomic(this.#pathOf(fenceFileName), id);
  }

  async install(id: string, { members, revision }: NewStore): Promise<void> {
    const { disk } = this.#world;
    const { name, directory, log } = this.#options;
    await this.#requireFence(id);
    for (const entry of dataEntries) await disk.remove(this.#pathOf(entry));
    if (Object.hasOwn(members, name))
      await restoreSnapshot(this.#world, {
        name,
        log,
        snapshotPath: this.#pathOf(stagedFileName(id)),
        dataDirectory: directory,
        initialCluster: members,
        // New ids, so that no message of the old store reaches a member of the new one.
        initialClusterToken: `restore-${id}`,
        revisionMin: revision,
      });
    await this.#requireFence(id);
    await this.unstage(id);
    await disk.syncDirectory(directory);
    await disk.remove(this.#pathOf(fenceFileName));
    await disk.syncDirectory(directory);
  }

  async #requireFence(id: string): Promise<void> {
    const { name, directory } = this.#options;
    const hasFence = await isFenced(this.#world, directory);
    const fenceContent = hasFence ? await this.#world.disk.readFile(this.#pathOf(fenceFileName)) : undefined;
    if (new TextDecoder().decode(fenceContent) !== id)
      throw new Error(`another restore has taken over ${name}`);
  }

  #pathOf(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}
