// The storage interface of the MVCC store. A version is one put or delete of a key, and its body is the bytes
// of its key, value and trace context. In memory, bodies share large buffers called slabs.

import type { Version } from './version.js';

/**
 * Metadata: the durable state other than keys, such as leases, users, alarms and members, committed together
 * with the versions. Reads see uncommitted changes. It is part of snapshots and of hash(), so it must be
 * equal on all members.
 */
export interface BackendMeta {
  get(key: string): Uint8Array | undefined;
  put(key: string, value: Uint8Array): void;
  delete(key: string): void;
  /** All entries whose keys start with `prefix`, sorted by key. */
  entries(prefix: string): readonly (readonly [string, Uint8Array])[];
}

/** The revisions and the log position, which are committed together with the versions. */
export interface BackendState {
  readonly revision: number;
  readonly compactRevision: number;
  /** Index of the last log entry whose effects are in the state. */
  readonly appliedIndex: number;
}

export const emptyState: BackendState = { revision: 1, compactRevision: 0, appliedIndex: 0 };

/**
 * Stores the versions' bodies and meta. The index over them (KeyIndex, VersionLog) is always in memory.
 * Changes by add(), clear() and meta.put() are applied together by the next commit(): either all of the
 * changes survive a crash, or none do.
 */
export interface Backend {
  readonly meta: BackendMeta;
  /** `appliedIndex` of the last commit that survives a crash; 0 if nothing does. */
  readonly durableIndex: number;
  /** Bytes in memory or on disk. */
  readonly bytes: number;
  /** The part of `bytes` that is not free for reuse. */
  readonly bytesInUse: number;
  /**
   * The size of the committed but not yet durable data, which is kept in memory. Above `backlogBytesMax` no
   * new entries should be proposed.
   */
  readonly backlogBytes: number;
  /**
   * The state at the last durable commit, and all versions ordered by revision and sub-revision. Must be
   * called once, before any other method.
   */
  load(): { readonly state: BackendState; readonly versions: Iterable<Version> };
  /** Copies the parts (key, value, trace), so the caller may reuse its buffers. */
  add(version: Version, parts: readonly Uint8Array[]): void;
  /** Reads the body of a version whose `slab` is undefined. */
  readBody(version: Version): Uint8Array;
  /**
   * Removes versions that a compaction dropped. Only committed versions may be removed. The removal is
   * written after earlier commits. It need not be atomic with the next commit, because compacted versions are
   * ignored even if they are still stored.
   */
  remove(versions: readonly Version[]): void;
  /**
   * Commits the changes. `state` undefined marks an unfinished restore; load() would then find
   * nothing. Throws if writing has failed.
   */
  commit(state: BackendState | undefined): void;
  /** Resolves when everything committed so far is durable; rejects if writing fails. */
  flush(): Promise<void>;
  /** Removes all versions and meta. */
  clear(): void;
  /** True while some slabs are sparsely used, so that moving bodies out of them can free memory. */
  readonly hasSparseSlabs: boolean;
  /** Moves a body out of a sparse slab. */
  moveBody(version: Version): void;
  /** Compresses some of the bodies in memory. */
  compressNext?(): void;
  /** Returns free space to the operating system. */
  defragment(): Promise<void>;
  /** Resolves after everything committed is durable. */
  close(): Promise<void>;
}

export const backlogBytesMax = 64 * 1024 * 1024;

/** An in-memory `BackendMeta` that tracks which keys have changed. */
export class MetaMap implements BackendMeta {
  readonly #values = new Map<string, Uint8Array>();
  readonly #dirtyKeys = new Set<string>();
  #bytes = 0;

  get(key: string): Uint8Array | undefined {
    return this.#values.get(key);
  }

  put(key: string, value: Uint8Array): void {
    this.#adjustBytes(key, -1);
    // Copied, because a view would keep the whole network or log buffer in memory.
    this.#values.set(key, new Uint8Array(value));
    this.#adjustBytes(key, 1);
    this.#dirtyKeys.add(key);
  }

  delete(key: string): void {
    this.#adjustBytes(key, -1);
    if (this.#values.delete(key)) this.#dirtyKeys.add(key);
  }

  entries(prefix: string): readonly (readonly [string, Uint8Array])[] {
    const matches = [...this.#values].filter(([key]) => key.startsWith(prefix));
    return matches.sort(([a], [b]) => (a < b ? -1 : 1));
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the keys changed since the previous call. */
  takeDirtyKeys(): readonly string[] {
    const keys = [...this.#dirtyKeys];
    this.#dirtyKeys.clear();
    return keys;
  }

  clear(): void {
    for (const key of this.#values.keys()) this.#dirtyKeys.add(key);
    this.#values.clear();
    this.#bytes = 0;
  }

  #adjustBytes(key: string, sign: 1 | -1): void {
    const value = this.#values.get(key);
    if (value !== undefined) this.#bytes += sign * (key.length + value.byteLength);
  }
}
