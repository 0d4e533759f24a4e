/**
 * The image cache keeps a user's layers from one temporary cluster to the next. A command opens it, and binds
 * the cluster's ImageStore to it. Every process of that store then restores and saves entries.
 *
 * - Never stale: keys are derived from content digests. The cache has no image names, manifests, file times
 *   or credentials, so every run reads its archives and asks its registries.
 * - Verified: a reader links or copies an entry into its store, and verifies the result. An entry that is
 *   damaged, modified, or restored without its owners or attributes is discarded.
 * - Concurrent: entries appear and disappear by rename(2). No store refers to a path in the cache, so an
 *   eviction takes nothing from a running cluster. The next run removes the scratch folder of a killed one.
 * - Bounded: the least recently used entries are evicted whenever a run begins or ends.
 * - Private: the folder must belong to the user, and gets mode 0700.
 * - Optional: a failure of the cache is a miss and a warning.
 */

/** `downloaded`: a blob from a registry. `unpacked`: the file tree of a sequence of layers. */
export const entryKinds = ['downloaded', 'unpacked'] as const;
export type EntryKind = (typeof entryKinds)[number];
/** The second part is a digest in hexadecimal digits. */
export type EntryKey = `${EntryKind}/${string}`;

export const defaultCacheBytesMax = 10 * 1024 ** 3;

export interface CacheSettings {
  /** Absolute. Other files in this directory are never touched. */
  readonly directory: string;
  readonly bytesMax: number;
}

/** The content of `cache.json` in an image store. */
export interface CacheBinding {
  /** Contains a folder for each EntryKind. */
  readonly root: string;
  /** The folder for this run's incomplete and discarded entries. */
  readonly scratch: string;
  readonly bytesMax: number;
}

export interface CacheEntries {
  readonly root: string;
  /** Returns false for a miss. `read` must reject unless the entry is intact, which discards the entry. */
  restore(key: EntryKey, read: (folder: string) => Promise<void>): Promise<boolean>;
  /** Lets `write` fill an empty folder, unless the entry exists or is larger than the cache. */
  save(key: EntryKey, sizeBytes: number, write: (folder: string) => Promise<void>): Promise<void>;
  /** Delays the eviction of an entry. Returns whether it exists. */
  touch(key: EntryKey): Promise<boolean>;
}

/** The cache, from the beginning to the end of a run. */
export interface OpenCache {
  readonly binding: CacheBinding;
  /** Call it when no process uses the binding. Returns the last failure of a restore or save. */
  close(): Promise<string | undefined>;
}

/** A file that several unpacked entries share counts for each of them. */
export type CacheUsage = Readonly<Record<`${EntryKind}Bytes`, number>>;

/** Deletes a folder whose files may belong to the user's subordinate IDs. */
export type RemoveFolder = (path: string) => Promise<void>;
