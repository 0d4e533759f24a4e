import { BoltError, elementBytes, keyBytesMax, pageBytes, pageHeaderBytes } from './format.js';

/**
 * Consecutive entries of a bbolt bucket. The snapshot writer reads them in two passes: first their sizes,
 * because the meta pages need the file's length, and then their content. The entries must not change between
 * the passes.
 */
export interface EntryBatch {
  readonly length: number;
  keyBytes(index: number): number;
  valueBytes(index: number): number;
  /** Writes key and value one after the other. */
  write(index: number, target: Buffer, offset: number): void;
}

/** Keys must be in ascending byte order across all batches. */
export interface BoltBucket {
  readonly name: string;
  readonly batches: readonly EntryBatch[];
}

/**
 * Fills a leaf with as many entries as fit into one page. A larger entry gets pages of its own. The planner
 * and the writer share this class, so they split leaves at the same entries.
 */
export class LeafPacker {
  #usedBytes = pageHeaderBytes;
  #entryCount = 0;

  get entryCount(): number {
    return this.#entryCount;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  fits(bytes: number): boolean {
    return this.#entryCount === 0 || this.#usedBytes + elementBytes + bytes <= pageBytes;
  }

  add(bytes: number): void {
    this.#usedBytes += elementBytes + bytes;
    this.#entryCount += 1;
  }

  clear(): void {
    this.#usedBytes = pageHeaderBytes;
    this.#entryCount = 0;
  }
}

export function countPages(bytes: number): number {
  return Math.ceil(bytes / pageBytes);
}

/** Positions of a bucket's pages: first the leaves, then each level of branches, with the root last. */
export interface BucketLayout {
  readonly leafCount: number;
  /** Number of branches per level, from the bottom up; empty if there is only one leaf. */
  readonly branchCounts: readonly number[];
  /** Number of pages per branch. */
  readonly branchPages: number;
  readonly pages: number;
}

/** Computes the pages that a bucket's B+tree needs from the sizes of its entries. */
export class BucketPlanner {
  readonly #packer = new LeafPacker();
  #leafCount = 0;
  #leafPages = 0;
  #longestKeyBytes = 0;

  add(batch: EntryBatch): void {
    for (let index = 0; index < batch.length; index += 1) {
      const keyBytes = batch.keyBytes(index);
      if (keyBytes > keyBytesMax)
        throw new BoltError(`a key of ${keyBytes} bytes: snapshots hold keys of up to ${keyBytesMax}`);
      if (keyBytes > this.#longestKeyBytes) this.#longestKeyBytes = keyBytes;
      const bytes = keyBytes + batch.valueBytes(index);
      if (!this.#packer.fits(bytes)) this.#endLeaf();
      this.#packer.add(bytes);
    }
  }

  finish(): BucketLayout {
    this.#endLeaf();
    const elementBytesMax = elementBytes + this.#longestKeyBytes;
    const fanout = Math.max(fanoutMin, Math.floor((pageBytes - pageHeaderBytes) / elementBytesMax));
    const branchPages = countPages(pageHeaderBytes + fanout * elementBytesMax);
    const branchCounts: number[] = [];
    for (let nodeCount = this.#leafCount; nodeCount > 1; ) {
      nodeCount = Math.ceil(nodeCount / fanout);
      branchCounts.push(nodeCount);
    }
    const branchCount = branchCounts.reduce((sum, nodeCount) => sum + nodeCount, 0);
    return {
      leafCount: this.#leafCount,
      branchCounts,
      branchPages,
      pages: this.#leafPages + branchCount * branchPages,
    };
  }

  #endLeaf(): void {
    this.#leafCount += 1;
    this.#leafPages += countPages(this.#packer.usedBytes);
    this.#packer.clear();
  }
}

/**
 * With this fanout and evenly distributed children, every branch has at least two children. bbolt relies on
 * that when it deletes keys.
 */
const fanoutMin = 4;
