import { crc32 } from 'node:zlib';
import { DamagedDocumentError, type Disk, decodeDocument, encodeDocument } from '@kubelab/world';
import type { LogBase } from '../raft/log.js';
import { decodeBoundaries, encodeBoundaries, mergeBoundaries } from '../raft/term-boundaries.js';

const format = 1;
const pathIn = (directory: string) => `${directory}/terms.json`;
const checksumOf = (boundaries: readonly LogBase[]) => crc32(JSON.stringify(encodeBoundaries(boundaries)));

/** Stores the term boundaries (raft/term-boundaries.ts) of the entries that the log no longer has. */
export class TermFile {
  readonly #disk: Disk;
  readonly #directory: string;
  #boundaries: readonly LogBase[];
  #lastWrite: Promise<void> = Promise.resolve();

  private constructor(disk: Disk, directory: string, boundaries: readonly LogBase[]) {
    this.#disk = disk;
    this.#directory = directory;
    this.#boundaries = boundaries;
  }

  /** A missing or damaged file has no boundaries. A wrong boundary would exclude a healthy follower. */
  static async open(disk: Disk, directory: string): Promise<TermFile> {
    const path = pathIn(directory);
    if (!(await disk.exists(path))) return new TermFile(disk, directory, []);
    try {
      const { boundaries: pairs, checksum } = decodeDocument(path, await disk.readFile(path), format);
      const boundaries = decodeBoundaries(pairs);
      return new TermFile(disk, directory, checksum === checksumOf(boundaries) ? boundaries : []);
    } catch (error) {
      if (error instanceof DamagedDocumentError) return new TermFile(disk, directory, []);
      throw error;
    }
  }

  get boundaries(): readonly LogBase[] {
    return this.#boundaries;
  }

  /** Adds boundaries at once, and resolves when they are on disk. Writes only if the term has changed. */
  add(newBoundaries: readonly LogBase[]): Promise<void> {
    const lastTerm = this.#boundaries.at(-1)?.term;
    if (newBoundaries.every(({ term }) => term === lastTerm)) return this.#lastWrite;
    const boundaries = mergeBoundaries([...this.#boundaries, ...newBoundaries]);
    const document = { boundaries: encodeBoundaries(boundaries), checksum: checksumOf(boundaries) };
    this.#boundaries = boundaries;
    this.#lastWrite = this.#lastWrite.then(async () => {
      await this.#disk.makeDirectory(this.#directory);
      await this.#disk.writeFileAtomic(pathIn(this.#directory), encodeDocument(format, document));
    });
    return this.#lastWrite;
  }
}
