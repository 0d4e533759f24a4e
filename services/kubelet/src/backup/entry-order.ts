import { posix } from 'node:path';
import { shown, type TarEntry, TarError } from '@kubelab/registry';

/**
 * Checks that the entries of one volume stay inside of it. The parent of each entry must be a folder of the
 * archive whose entries are still being read. So no entry is reached through a symbolic link.
 */
export class EntryOrder {
  readonly #volume: string;
  readonly #open: TarEntry[] = [];

  constructor(volume: string) {
    this.#volume = volume;
  }

  /** Returns the folders that are complete before this entry, the innermost first. Throws TarError. */
  take(entry: TarEntry): TarEntry[] {
    const { path, type, target } = entry;
    const isRoot = this.#open.length === 0 && path === this.#volume && type === 'directory';
    const parent = this.#open.findLastIndex((folder) => folder.path === posix.dirname(path));
    if (!isRoot && parent < 0) throw new TarError(`${shown(path)} is not in a folder of ${this.#volume}`);
    if (type === 'device' || type === 'fifo') throw new TarError(`${shown(path)} is a ${type}`);
    if (type === 'link' && !target.startsWith(`${this.#volume}/`))
      throw new TarError(`${shown(path)} is a hard link to a file outside of its volume`);
    const complete = this.#open.splice(parent + 1).reverse();
    if (type === 'directory') this.#open.push(entry);
    return complete;
  }

  /** Returns the remaining folders, the innermost first. */
  end(): TarEntry[] {
    return this.#open.splice(0).reverse();
  }
}
