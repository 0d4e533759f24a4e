import type { Backend } from './backend.js';
import type { KeyIndex } from './key-index.js';
import type { ReaderTracker } from './reader-tracker.js';
import type { VersionLog } from './version-log.js';

interface SweeperDependencies {
  readonly backend: Backend;
  readonly keyIndex: KeyIndex;
  readonly versionLog: VersionLog;
  /** Tracks running hashes and snapshots, during which nothing may be freed. */
  readonly readers: ReaderTracker;
  /** No sweep begins while this is true. */
  readonly isPaused: () => boolean;
}

/**
 * Frees the space of compacted key versions in the background, one segment of the version log per turn of the
 * event loop.
 */
export class Sweeper {
  readonly #dependencies: SweeperDependencies;
  /** The revision of the latest committed compaction. */
  #targetRevision = 0;
  /** The revision up to which versions have been freed. */
  #freedRevision = 0;
  #activeSweep: Promise<void> | undefined;

  constructor(dependencies: SweeperDependencies) {
    this.#dependencies = dependencies;
  }

  /** Starts to free the versions that a compaction at `revision` removed. A running sweep finishes first. */
  freeThrough(revision: number): void {
    this.#targetRevision = revision;
    if (this.#activeSweep !== undefined || revision <= this.#freedRevision || this.#dependencies.isPaused())
      return;
    this.#activeSweep = this.#sweep().finally(() => {
      this.#activeSweep = undefined;
      this.freeThrough(this.#targetRevision);
    });
  }

  /** Called after a snapshot has replaced the store's state, which leaves nothing to free. */
  resetAfterRestore(compactRevision: number): void {
    this.#targetRevision = compactRevision;
    this.#freedRevision = compactRevision;
  }

  async waitUntilIdle(): Promise<void> {
    while (this.#activeSweep !== undefined) await this.#activeSweep;
  }

  async #sweep(): Promise<void> {
    const { backend, keyIndex, versionLog, readers } = this.#dependencies;
    // The generation changes when the store is restored or closed, which aborts the sweep.
    const { generation } = readers;
    const compactRevision = this.#targetRevision;
    await readers.nextTurn();
    const steps = versionLog.compact(compactRevision, (version) => version.isCompactedAt(compactRevision));
    for (;;) {
      await readers.waitForNoReaders(generation);
      if (generation !== readers.generation) return;
      const step = steps.next();
      if (step.done === true) break;
      if (step.value.length > 0) backend.remove(step.value);
      for (const name of new Set(step.value.map((version) => version.name)))
        keyIndex.compact(name, compactRevision);
      await readers.nextTurn();
    }
    await this.drainSparseSlabs();
    this.#freedRevision = compactRevision;
  }

  /**
   * Moves the remaining keys and values out of mostly empty memory slabs, so that those slabs can be freed.
   */
  async drainSparseSlabs(): Promise<void> {
    const { backend, versionLog, readers } = this.#dependencies;
    const { generation } = readers;
    if (!backend.hasSparseSlabs) return;
    for (const segment of versionLog.segments()) {
      if (generation !== readers.generation) return;
      for (const version of segment) backend.moveBody(version);
      await readers.nextTurn();
    }
  }
}
