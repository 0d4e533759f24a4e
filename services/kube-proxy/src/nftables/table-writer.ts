import type { TableWatch } from '@kubelab/component';
import type { World } from '@kubelab/world';
import { networkCommand } from './command.js';
import type { NftTable } from './table.js';
import { filterChange } from './table-change.js';

/**
 * Notifies the owner of a table when another program has removed it. The next write() writes it as a whole.
 */
export interface LossNotice {
  readonly watch: TableWatch | undefined;
  readonly lost: () => void;
}

/** Keeps one nftables table in the desired state. Calls must not overlap. */
export class TableWriter {
  readonly #world: World;
  readonly #table: string;
  readonly #notice: LossNotice | undefined;
  /** The contents of the table in the kernel. Undefined: unknown, so the next change replaces the table. */
  #applied: NftTable | undefined;
  #isAbsent = false;
  /** Another process has removed the table, perhaps while it was being changed. */
  #isLost = false;

  /** `table` has the family first: `ip kube-proxy`. */
  constructor(world: World, table: string, notice?: LossNotice) {
    this.#world = world;
    this.#table = table;
    this.#notice = notice;
  }

  /**
   * Replaces the contents in one transaction; undefined removes the table. Rejects with the error message of
   * `nft`. Then the table is as before, and the next call writes it as a whole.
   */
  async write(next: NftTable | undefined): Promise<void> {
    try {
      if (next === undefined) await this.#remove();
      else await this.#change(next);
    } catch (error) {
      this.#applied = undefined;
      this.#isAbsent = false;
      throw error;
    }
  }

  async #remove(): Promise<void> {
    if (this.#isAbsent) return;
    this.#notice?.watch?.forget(this.#table);
    await this.#nft(`add table ${this.#table}\ndelete table ${this.#table}`);
    this.#applied = undefined;
    this.#isAbsent = true;
  }

  async #change(next: NftTable): Promise<void> {
    if (this.#isLost) this.#applied = undefined;
    this.#isLost = false;
    const { apply, cleanUp } = filterChange(this.#table, this.#applied, next);
    if (apply !== '') await this.#nft(apply);
    this.#isAbsent = false;
    if (cleanUp !== '') await this.#nft(cleanUp);
    this.#applied = next;
    this.#notice?.watch?.follow(this.#table, () => {
      this.#isLost = true;
      this.#notice?.lost();
    });
  }

  async #nft(commands: string): Promise<void> {
    await networkCommand(this.#world, 'nft', ['-f', '-'], `${commands}\n`);
  }
}
