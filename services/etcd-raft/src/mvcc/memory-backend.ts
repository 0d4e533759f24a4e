import { type Backend, type BackendState, emptyState, MetaMap } from './backend.js';
import { Arena } from './slab.js';
import type { Version } from './version.js';

/**
 * The measured memory overhead of a key version, in addition to its key and value bytes: the object, its
 * name, and its entries in index and log.
 */
const versionOverheadBytes = 200;

/**
 * The default backend of the MVCC store, which holds all data in memory. The body (key and value bytes) of
 * each version is in a slab, a large block of memory that the arena allocates. After a restart, the Raft log
 * and its snapshots restore the state.
 */
export class MemoryBackend implements Backend {
  readonly meta = new MetaMap();
  readonly durableIndex = 0;
  readonly backlogBytes = 0;
  readonly #arena = new Arena();
  #versionCount = 0;

  get bytes(): number {
    return this.#arena.bytes + this.#versionCount * versionOverheadBytes + this.meta.bytes;
  }

  get bytesInUse(): number {
    return this.#arena.liveBytes + this.#versionCount * versionOverheadBytes + this.meta.bytes;
  }

  get hasSparseSlabs(): boolean {
    return this.#arena.hasSparseSlabs;
  }

  load(): { readonly state: BackendState; readonly versions: Iterable<Version> } {
    return { state: emptyState, versions: [] };
  }

  add(version: Version, parts: readonly Uint8Array[]): void {
    this.#arena.place(version, parts);
    this.#versionCount += 1;
  }

  readBody(version: Version): Uint8Array {
    // The store calls this method only for a body that is not in memory, which must not happen with this
    // backend.
    throw new Error(`version ${version.main}.${version.sub} has lost its slab`);
  }

  remove(versions: readonly Version[]): void {
    for (const version of versions) {
      if (version.slab !== undefined) this.#arena.free(version.slab, version.bodyLength);
      version.slab = undefined;
    }
    this.#versionCount -= versions.length;
  }

  commit(_state: BackendState | undefined): void {
    // Nothing is written to disk, so the list of changed keys is discarded.
    this.meta.takeDirtyKeys();
  }

  async flush(): Promise<void> {
    // Nothing is written to disk.
  }

  clear(): void {
    this.#arena.clear();
    this.meta.clear();
    this.#versionCount = 0;
  }

  moveBody(version: Version): void {
    this.#arena.move(version);
  }

  compressNext(): void {
    this.#arena.compressNext();
  }

  async defragment(): Promise<void> {
    // The store moves bodies out of sparse slabs, and empty slabs are freed immediately.
  }

  async close(): Promise<void> {
    this.clear();
  }
}
