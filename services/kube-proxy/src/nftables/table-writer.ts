import type { NftablesWatch } from '@kubelab/component';
import type { World } from '@kubelab/world';
import { runNetworkCommand } from './command.js';
import type { NftTable } from './table.js';
import { diffTables, parseObjects, rewriteTable, type TableChange } from './table-change.js';

/**
 * Notifies the owner of a table when another program has removed it. The next write() recreates the whole
 * table.
 */
export interface RemovalWatcher {
  readonly watch: NftablesWatch | undefined;
  readonly onRemoved: () => void;
}

/** Keeps one nftables table in the desired state. Calls must not overlap. */
export class TableWriter {
  readonly #world: World;
  readonly #tableName: string;
  readonly #watcher: RemovalWatcher | undefined;
  /** The contents of the table in the kernel. Undefined: unknown, so the next change rewrites the table. */
  #appliedTable: NftTable | undefined;
  #isKnownAbsent = false;
  /** Another process has removed the table, perhaps while it was being changed. */
  #wasRemovedExternally = false;
  #needsSeparateCleanUp = false;

  /** `tableName` is the address family and the name, such as `ip kube-proxy`. */
  constructor(world: World, tableName: string, watcher?: RemovalWatcher) {
    this.#world = world;
    this.#tableName = tableName;
    this.#watcher = watcher;
  }

  /**
   * Replaces the contents in one transaction; undefined removes the table. Rejects with the error message of
   * `nft`. After a failure, the next call rewrites the whole table.
   */
  async write(desiredTable: NftTable | undefined): Promise<void> {
    try {
      if (desiredTable === undefined) await this.#remove();
      else await this.#update(desiredTable);
    } catch (error) {
      this.#appliedTable = undefined;
      this.#isKnownAbsent = false;
      throw error;
    }
  }

  async #remove(): Promise<void> {
    if (this.#isKnownAbsent) return;
    this.#watcher?.watch?.unwatch(this.#tableName);
    await this.#runNft(`add table ${this.#tableName}\ndelete table ${this.#tableName}`);
    this.#appliedTable = undefined;
    this.#isKnownAbsent = true;
  }

  async #update(desiredTable: NftTable): Promise<void> {
    if (this.#wasRemovedExternally) this.#appliedTable = undefined;
    this.#wasRemovedExternally = false;
    if (this.#appliedTable !== undefined || !(await this.#tryRewrite(desiredTable)))
      await this.#commit(diffTables(this.#tableName, this.#appliedTable, desiredTable));
    this.#isKnownAbsent = false;
    this.#appliedTable = desiredTable;
    this.#watcher?.watch?.watch(this.#tableName, () => {
      this.#wasRemovedExternally = true;
      this.#watcher?.onRemoved();
    });
  }

  /**
   * Rewrites a table that an earlier process has left, if it has elements to keep. Returns false if the table
   * still has to be replaced.
   */
  async #tryRewrite(desiredTable: NftTable): Promise<boolean> {
    const isKept = (name: string) => desiredTable.sets.get(name)?.keepsElements === true;
    if (![...desiredTable.sets.keys()].some(isKept)) return false;
    const [family] = this.#tableName.split(' ');
    const commands = ['chains', 'sets', 'maps'].map((kinds) => `list ${kinds} ${family}`);
    try {
      const listings = commands.map((command) => runNetworkCommand(this.#world, 'nft', ['--terse', command]));
      const existing = parseObjects(this.#tableName, (await Promise.all(listings)).join('\n'));
      if (!existing.some(({ name }) => isKept(name))) return false;
      await this.#commit(rewriteTable(this.#tableName, existing, desiredTable));
      return true;
    } catch {
      // Another version may have declared a set or chain differently. Other causes recur in the replacement.
      return false;
    }
  }

  /** Prefers a single transaction, because each run of `nft` first loads all tables of the machine. */
  async #commit({ apply, cleanUp }: TableChange): Promise<void> {
    const transactions = [apply, cleanUp].filter((commands) => commands !== '');
    if (transactions.length > 1 && !this.#needsSeparateCleanUp) {
      try {
        return await this.#runNft(transactions.join('\n'));
      } catch {
        // A rejected transaction changes nothing. Any cause other than an old kernel recurs below.
        this.#needsSeparateCleanUp = true;
      }
    }
    for (const commands of transactions) await this.#runNft(commands);
  }

  async #runNft(commands: string): Promise<void> {
    await runNetworkCommand(this.#world, 'nft', ['-f', '-'], `${commands}\n`);
  }
}
