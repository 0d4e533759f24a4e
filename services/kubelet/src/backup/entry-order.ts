import { posix } from 'node:path';
import { quoteTarName, type TarEntry, TarError } from '@kubelab/registry';

/**
 * Validates the tar entries of a volume backup, so that a restore cannot write outside the volume. The parent
 * of each entry must be a folder of the archive whose entries are still being read. So no entry is reached
 * through a symbolic link.
 */
export class EntryOrder {
  readonly #volume: string;
  readonly #openFolders: TarEntry[] = [];

  constructor(volume: string) {
    this.#volume = volume;
  }

  /**
   * Validates the next entry, or throws TarError. Returns the folders whose contents ended before this entry,
   * innermost first.
   */
  accept(entry: TarEntry): TarEntry[] {
    const { path, type, target } = entry;
    const isRoot = this.#openFolders.length === 0 && path === this.#volume && type === 'directory';
    const parentIndex = this.#openFolders.findLastIndex((folder) => folder.path === posix.dirname(path));
    if (!isRoot && parentIndex < 0)
      throw new TarError(`${quoteTarName(path)} is not in a folder of ${this.#volume}`);
    if (type === 'device' || type === 'fifo')
      throw new TarError(`${quoteTarName(path)} is a ${type}, which a volume backup cannot contain`);
    if (type === 'link' && !target.startsWith(`${this.#volume}/`))
      throw new TarError(`${quoteTarName(path)} is a hard link to a file outside of its volume`);
    const completedFolders = this.#openFolders.splice(parentIndex + 1).reverse();
    if (type === 'directory') this.#openFolders.push(entry);
    return completedFolders;
  }

  /** Returns the remaining folders, the innermost first. */
  end(): TarEntry[] {
    return this.#openFolders.splice(0).reverse();
  }
}
