import type { Version } from './version.js';

/** Number of versions per chunk. */
const chunkLength = 2048;

/**
 * The history of the MVCC store: every version of every key, ordered by main and sub revision, like etcd's
 * key bucket. Watches, snapshots and hashes read it. Compaction processes one chunk at a time. Readers that
 * need several turns of the event loop must pause compaction (see `ReaderTracker`).
 */
export class VersionLog {
  #chunks: Version[][] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(version: Version): void {
    const lastChunk = this.#chunks.at(-1);
    if (lastChunk !== undefined && lastChunk.length < chunkLength) lastChunk.push(version);
    else this.#chunks.push([version]);
    this.#length += 1;
  }

  /** Visits versions from main revision `fromRevision` on, until `visitor` returns false. */
  visit(fromRevision: number, visitor: (version: Version) => boolean): void {
    for (let chunkIndex = this.#findChunk(fromRevision); chunkIndex < this.#chunks.length; chunkIndex += 1) {
      const versions = this.#chunks[chunkIndex] ?? [];
      let index = (versions[0]?.main ?? 0) >= fromRevision ? 0 : lowerBound(versions, fromRevision);
      for (; index < versions.length; index += 1) {
        const version = versions[index];
        if (version !== undefined && !visitor(version)) return;
      }
    }
  }

  /**
   * Returns the log's chunks, which callers know as segments. Later additions and compactions do not change
   * the result.
   */
  segments(): readonly (readonly Version[])[] {
    const lastChunk = this.#chunks.at(-1);
    return lastChunk === undefined ? [] : [...this.#chunks.slice(0, -1), [...lastChunk]];
  }

  /**
   * Removes the versions that `shouldDrop` selects, up to main revision `throughRevision`. Each step
   * processes one chunk and returns the removed versions. Other methods may be called between steps.
   */
  *compact(
    throughRevision: number,
    shouldDrop: (version: Version) => boolean,
  ): Generator<readonly Version[], void, undefined> {
    try {
      for (let index = 0; index < this.#chunks.length; index += 1) {
        const chunk = this.#chunks[index] ?? [];
        if ((chunk[0]?.main ?? 0) > throughRevision) break;
        const retainedVersions: Version[] = [];
        const droppedVersions: Version[] = [];
        for (const version of chunk) (shouldDrop(version) ? droppedVersions : retainedVersions).push(version);
        if (droppedVersions.length > 0) this.#chunks[index] = retainedVersions;
        this.#length -= droppedVersions.length;
        yield droppedVersions;
      }
    } finally {
      this.#mergeChunks();
    }
  }

  clear(): void {
    this.#chunks = [];
    this.#length = 0;
  }

  /**
   * Merges neighbours that fit into one chunk and removes empty chunks. Otherwise
   * compaction would leave many tiny ones.
   */
  #mergeChunks(): void {
    const mergedChunks: Version[][] = [];
    for (const chunk of this.#chunks) {
      const lastChunk = mergedChunks.at(-1);
      // Create a new list, because readers may still hold the old chunks.
      if (lastChunk !== undefined && lastChunk.length + chunk.length <= chunkLength)
        mergedChunks[mergedChunks.length - 1] = [...lastChunk, ...chunk];
      else if (chunk.length > 0) mergedChunks.push(chunk);
    }
    this.#chunks = mergedChunks;
  }

  /**
   * Finds the chunk that holds the first version at or after revision `fromRevision`. During a compaction,
   * chunks may be empty.
   */
  #findChunk(fromRevision: number): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const lastRevision = this.#lastRevisionUpTo(middle);
      if (lastRevision < fromRevision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #lastRevisionUpTo(chunkIndex: number): number {
    for (let index = chunkIndex; index >= 0; index -= 1) {
      const lastVersion = this.#chunks[index]?.at(-1);
      if (lastVersion !== undefined) return lastVersion.main;
    }
    return 0;
  }
}

function lowerBound(versions: readonly Version[], revision: number): number {
  let low = 0;
  let high = versions.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((versions[middle]?.main ?? 0) < revision) low = middle + 1;
    else high = middle;
  }
  return low;
}
