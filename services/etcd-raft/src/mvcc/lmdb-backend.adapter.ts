import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { open as openForSync, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { NewerFormatError } from '@kubelab/world';
import { open, type RootDatabase } from 'lmdb';
import { type Backend, type BackendState, emptyState, MetaMap } from './backend.js';
import { Arena } from './slab.js';
import {
  readRecord,
  recordBytes,
  recordHeaderBytes,
  type Version,
  type VersionFields,
  writeRecord,
} from './version.js';

export interface LmdbBackendOptions {
  /** Path of the database file. Its lock is the file `<path>-lock`. */
  readonly path: string;
  /**
   * Interval between two transactions. All commits in between become one transaction
   * (etcd: backend-batch-interval).
   */
  readonly writeIntervalMs?: number;
  /**
   * How many bytes of recently written keys and values are cached in memory, for watches and for reads
   * shortly after a write.
   */
  readonly cacheBytesMax?: number;
}

const defaults = { writeIntervalMs: 100, cacheBytesMax: 16 * 1024 * 1024 };

/**
 * Commits are combined into one transaction up to this size, which is then written immediately. A larger
 * commit is a transaction of its own. Encoding blocks the event loop, for some milliseconds at this size.
 */
const batchBytesMax = 1024 * 1024;

/**
 * The first byte of a database key is its kind. 1 is the store's state. 2 is a metadata entry, followed by
 * the first 16 bytes of the SHA-256 of the entry's key. 3 is a key version, followed by its f64 main revision
 * and u32 sub revision (big-endian, so that versions sort by revision).
 *
 * Values: the state is a u8 format version and three f64 (revision, compactRevision, appliedIndex); meta is
 * the u32 length of the key, key and value; versions are records (version.ts). A database without a state is
 * the remainder of an interrupted restore and is discarded.
 */
const formatVersion = 1;
const stateKey = Buffer.of(1);
const metaStart = Buffer.of(2);
const versionsStart = Buffer.of(3);
const versionsEnd = Buffer.of(4);
const versionKeyBytes = 13;

/** Changes for one transaction. */
interface WriteBatch {
  /**
   * Undefined if the batch does not change the state. An undefined `value` deletes the stored state, which
   * marks an unfinished restore.
   */
  state: { readonly value: BackendState | undefined } | undefined;
  readonly addedVersions: Set<Version>;
  readonly removedVersions: Version[];
  readonly meta: Map<string, Uint8Array | undefined>;
  /** Removes all earlier data first. */
  clearsDatabase: boolean;
  bytes: number;
}

function emptyBatch(): WriteBatch {
  return {
    state: undefined,
    addedVersions: new Set(),
    removedVersions: [],
    meta: new Map(),
    clearsDatabase: false,
    bytes: 0,
  };
}

/**
 * The on-disk backend of the MVCC store. Stores version bodies (key, value and trace context) and metadata in
 * an LMDB file (npm lmdb). Each transaction contains whole commits and the applied index of the last one. A
 * thread of the library writes and syncs one transaction at a time, while further commits are collected for
 * the next. Until a transaction is durable, its bodies stay in memory and `durableIndex` stays the same. A
 * crash therefore loses only whole commits, which are replayed from the Raft log.
 */
export class LmdbBackend implements Backend {
  readonly meta = new MetaMap();
  readonly #path: string;
  readonly #writeIntervalMs: number;
  readonly #cacheBytesMax: number;
  #arena = new Arena();
  /**
   * Incremented by each clear(). A write that began in an earlier epoch updates neither the cache nor
   * `durableIndex` when it finishes.
   */
  #epoch = 0;
  #database: RootDatabase<Buffer, Buffer>;
  /** Versions added after the last commit(). */
  #uncommittedVersions: Version[] = [];
  #uncommittedBytes = 0;
  #isClearPending = false;
  /** Committed changes, one element per transaction, in order. */
  #queue: WriteBatch[] = [];
  #queuedBytes = 0;
  #activeWrite: Promise<void> | undefined;
  #writingBytes = 0;
  #writeTimer: NodeJS.Timeout | undefined;
  #lastWriteAtMs = Number.NEGATIVE_INFINITY;
  /** Bodies that are durable but still in memory, oldest first. */
  readonly #cachedBatches: { readonly versions: readonly Version[]; readonly bytes: number }[] = [];
  #cachedBytes = 0;
  #durableIndex = 0;
  /** Size of the file after the last transaction. */
  #fileBytes: FileBytes;
  #failure: unknown;
  #defragmentCount = 0;
  readonly #scratchKey = Buffer.alloc(versionKeyBytes, versionsStart);

  constructor(options: LmdbBackendOptions) {
    this.#path = options.path;
    this.#writeIntervalMs = options.writeIntervalMs ?? defaults.writeIntervalMs;
    this.#cacheBytesMax = options.cacheBytesMax ?? defaults.cacheBytesMax;
    for (const file of readdirSync(dirname(this.#path)))
      if (file.startsWith(`${basename(this.#path)}.defragment-`)) rmSync(join(dirname(this.#path), file));
    this.#database = openPrivateDatabase(this.#path);
    this.#fileBytes = measureFile(this.#database);
  }

  get durableIndex(): number {
    return this.#durableIndex;
  }

  get bytes(): number {
    return this.#fileBytes.total + this.backlogBytes;
  }

  get bytesInUse(): number {
    return this.#fileBytes.used + this.backlogBytes;
  }

  get backlogBytes(): number {
    return this.#queuedBytes + this.#writingBytes;
  }

  load(): { readonly state: BackendState; readonly versions: Iterable<Version> } {
    const bytes = this.#database.get(stateKey);
    if (bytes === undefined) {
      this.#database.clearSync();
      return { state: emptyState, versions: [] };
    }
    const state = decodeState(this.#path, bytes);
    for (const { value } of this.#database.getRange({ start: metaStart, end: versionsStart })) {
      const keyLength = value.readUInt32BE(0);
      this.meta.put(value.toString('utf8', 4, 4 + keyLength), value.subarray(4 + keyLength));
    }
    this.meta.takeDirtyKeys();
    this.#durableIndex = state.appliedIndex;
    const versions = this.#database
      .getRange({ start: versionsStart, end: versionsEnd })
      .map(({ value }) => readRecord(value));
    return { state, versions };
  }

  add(version: Version, parts: readonly Uint8Array[]): void {
    this.#arena.place(version, parts);
    this.#uncommittedVersions.push(version);
    this.#uncommittedBytes += recordBytes(version);
  }

  readBody(version: Version): Uint8Array {
    writeVersionKey(this.#scratchKey, version);
    const record = this.#database.getBinaryFast(this.#scratchKey);
    if (record?.length !== recordBytes(version))
      throw new Error(`${this.#path} has lost version ${version.main}.${version.sub}: restore it`);
    return Buffer.from(record.subarray(recordHeaderBytes, record.length));
  }

  remove(versions: readonly Version[]): void {
    const batch = this.#currentBatch();
    for (const version of versions) {
      // An earlier transaction must still write the version: after a crash, it may be the key's newest one.
      const isNeeded = this.#queue.some((queued) => queued !== batch && queued.addedVersions.has(version));
      if (!isNeeded) this.#freeBody(version);
      if (batch.addedVersions.delete(version)) continue;
      batch.removedVersions.push(version);
      this.#addQueuedBytes(batch, versionKeyBytes);
    }
    this.#scheduleWrite();
  }

  commit(state: BackendState | undefined): void {
    if (this.#failure !== undefined)
      throw new Error(`${this.#path} cannot be written`, { cause: this.#failure });
    if (this.#isClearPending) {
      this.#queue = [{ ...emptyBatch(), clearsDatabase: true }];
      this.#queuedBytes = 0;
    }
    const batch = this.#currentBatch();
    batch.state = { value: state };
    for (const version of this.#uncommittedVersions) batch.addedVersions.add(version);
    this.#addQueuedBytes(batch, this.#uncommittedBytes);
    for (const key of this.meta.takeDirtyKeys()) {
      const value = this.meta.get(key);
      batch.meta.set(key, value);
      this.#addQueuedBytes(batch, key.length + (value?.byteLength ?? 0));
    }
    this.#isClearPending = false;
    this.#uncommittedVersions = [];
    this.#uncommittedBytes = 0;
    this.#scheduleWrite();
  }

  async flush(): Promise<void> {
    while (this.#failure === undefined && (this.#activeWrite !== undefined || this.#queue.length > 0)) {
      this.#writeNextBatch();
      await this.#activeWrite;
    }
    if (this.#failure !== undefined)
      throw new Error(`${this.#path} cannot be written`, { cause: this.#failure });
  }

  clear(): void {
    this.meta.clear();
    this.#arena = new Arena();
    this.#epoch += 1;
    this.#cachedBatches.length = 0;
    this.#cachedBytes = 0;
    this.#uncommittedVersions = [];
    this.#uncommittedBytes = 0;
    this.#isClearPending = true;
  }

  /**
   * Bodies in memory are a first-in, first-out cache, so their slabs (blocks of memory) do not stay mostly
   * empty for long.
   */
  readonly hasSparseSlabs = false;

  moveBody(_version: Version): void {
    // This backend reports no sparse slabs, so no body needs to move.
  }

  /** Copies the data in use to a new file, which then replaces the old one. Reads continue meanwhile. */
  async defragment(): Promise<void> {
    // Loop, because a concurrent defragment() call may have started its copy while this call waited.
    do await this.flush();
    while (this.#activeWrite !== undefined);
    this.#defragmentCount += 1;
    const path = `${this.#path}.defragment-${this.#defragmentCount}`;
    this.#activeWrite = this.#replaceWithCompactCopy(path).finally(() => {
      this.#activeWrite = undefined;
    });
    await this.#activeWrite;
    this.#scheduleWrite();
  }

  async close(): Promise<void> {
    try {
      await this.flush();
    } finally {
      clearTimeout(this.#writeTimer);
      await this.#database.close();
    }
  }

  #currentBatch(): WriteBatch {
    const lastBatch = this.#queue.at(-1);
    if (lastBatch !== undefined && lastBatch.bytes < batchBytesMax) return lastBatch;
    const batch = emptyBatch();
    this.#queue.push(batch);
    return batch;
  }

  #addQueuedBytes(batch: WriteBatch, bytes: number): void {
    batch.bytes += bytes;
    this.#queuedBytes += bytes;
  }

  #scheduleWrite(): void {
    const [nextBatch] = this.#queue;
    if (this.#activeWrite !== undefined || nextBatch === undefined || this.#failure !== undefined) return;
    if (nextBatch.bytes >= batchBytesMax) this.#writeNextBatch();
    else if (this.#writeTimer === undefined) {
      const delayMs = this.#lastWriteAtMs + this.#writeIntervalMs - performance.now();
      this.#writeTimer = setTimeout(() => this.#writeNextBatch(), Math.max(0, delayMs));
    }
  }

  #writeNextBatch(): void {
    clearTimeout(this.#writeTimer);
    this.#writeTimer = undefined;
    if (this.#activeWrite !== undefined || this.#failure !== undefined) return;
    const batch = this.#queue.shift();
    if (batch === undefined) return;
    this.#queuedBytes -= batch.bytes;
    this.#writingBytes = batch.bytes;
    this.#lastWriteAtMs = performance.now();
    this.#activeWrite = this.#writeBatch(batch)
      .catch((error: unknown) => {
        this.#failure = error ?? new Error('unknown');
      })
      .finally(() => {
        this.#activeWrite = undefined;
        this.#writingBytes = 0;
        this.#scheduleWrite();
      });
  }

  async #writeBatch(batch: WriteBatch): Promise<void> {
    const database = this.#database;
    const epoch = this.#epoch;
    if (batch.clearsDatabase) {
      this.#durableIndex = 0;
      await database.remove(stateKey);
      await database.clearAsync();
    }
    const isDurable = await this.#runTransaction(database, batch);
    if (!isDurable) throw new Error('a transaction was not executed');
    database.resetReadTxn();
    this.#fileBytes = measureFile(database);
    if (epoch !== this.#epoch) return;
    if (batch.state !== undefined) this.#durableIndex = batch.state.value?.appliedIndex ?? 0;
    this.#addToCache(batch);
  }

  /** Resolves when the transaction is durable. False if it was not executed. */
  #runTransaction(database: RootDatabase<Buffer, Buffer>, batch: WriteBatch): Promise<boolean> {
    const { state, addedVersions, removedVersions, meta } = batch;
    let bytes = 0;
    for (const version of addedVersions) bytes += recordBytes(version);
    // Allocate a new buffer, because the library holds on to it until it is written.
    const records = Buffer.allocUnsafeSlow(bytes);
    return database.batch(() => {
      let offset = 0;
      for (const version of addedVersions) {
        const { slab, bodyLength } = version;
        // A compaction has removed this version meanwhile.
        if (slab === undefined) continue;
        writeRecord(
          records,
          offset,
          version,
          slab.bytes.subarray(version.offset, version.offset + bodyLength),
        );
        const end = offset + recordBytes(version);
        database.put(versionKey(version), records.subarray(offset, end));
        offset = end;
      }
      for (const version of removedVersions) database.remove(versionKey(version));
      for (const [key, value] of meta)
        if (value === undefined) database.remove(metaKey(key));
        else database.put(metaKey(key), encodeMetaRecord(key, value));
      if (state?.value !== undefined) database.put(stateKey, encodeState(state.value));
      else if (state !== undefined) database.remove(stateKey);
    });
  }

  /** Adds the bodies of a written batch to the cache, and evicts the oldest batches if the cache is full. */
  #addToCache({ addedVersions }: WriteBatch): void {
    let bytes = 0;
    for (const { bodyLength } of addedVersions) bytes += bodyLength;
    this.#cachedBatches.push({ versions: [...addedVersions], bytes });
    this.#cachedBytes += bytes;
    while (this.#cachedBytes > this.#cacheBytesMax) {
      const oldestBatch = this.#cachedBatches.shift();
      if (oldestBatch === undefined) return;
      this.#cachedBytes -= oldestBatch.bytes;
      for (const version of oldestBatch.versions) this.#freeBody(version);
    }
  }

  #freeBody(version: Version): void {
    if (version.slab !== undefined) this.#arena.free(version.slab, version.bodyLength);
    version.slab = undefined;
  }

  async #replaceWithCompactCopy(path: string): Promise<void> {
    const oldDatabase = this.#database;
    await oldDatabase.backup(path, true);
    await syncPath(path);
    const database = openPrivateDatabase(path);
    // Open files can be renamed. After a crash there is either the old file or the new one.
    await rename(path, this.#path);
    await syncPath(dirname(this.#path));
    this.#database = database;
    this.#fileBytes = measureFile(database);
    await oldDatabase.close();
    rmSync(`${path}-lock`, { force: true });
  }
}

/**
 * Opens the database with private permissions. By default the library creates files that everybody can read,
 * but the store contains every Secret.
 */
function openPrivateDatabase(path: string): RootDatabase<Buffer, Buffer> {
  const database = openDatabase(path);
  for (const file of [path, `${path}-lock`]) if (existsSync(file)) chmodSync(file, 0o600);
  return database;
}

function openDatabase(path: string): RootDatabase<Buffer, Buffer> {
  return open<Buffer, Buffer>({
    path,
    noSubdir: true,
    encoding: 'binary',
    keyEncoding: 'binary',
    // Makes the promise of a transaction resolve only after the sync, in LMDB's safe order: pages, sync, then
    // the page that activates them. By default the library resolves before the sync.
    overlappingSync: false,
  });
}

/** Syncs a file or a directory. */
async function syncPath(path: string): Promise<void> {
  const handle = await openForSync(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function encodeState({ revision, compactRevision, appliedIndex }: BackendState): Buffer {
  const bytes = Buffer.alloc(25, formatVersion);
  for (const [index, value] of [revision, compactRevision, appliedIndex].entries())
    bytes.writeDoubleBE(value, 1 + 8 * index);
  return bytes;
}

function decodeState(path: string, bytes: Buffer): BackendState {
  const format = bytes.readUInt8(0);
  if (format > formatVersion)
    throw new NewerFormatError(path, { foundFormat: format, supportedFormat: formatVersion });
  if (format < formatVersion) throw new Error(`${path} is damaged: its format is ${format}`);
  return {
    revision: bytes.readDoubleBE(1),
    compactRevision: bytes.readDoubleBE(9),
    appliedIndex: bytes.readDoubleBE(17),
  };
}

function versionKey(version: VersionFields): Buffer {
  const key = Buffer.allocUnsafe(versionKeyBytes);
  writeVersionKey(key, version);
  return key;
}

function writeVersionKey(key: Buffer, { main, sub }: VersionFields): void {
  key.set(versionsStart, 0);
  key.writeDoubleBE(main, 1);
  key.writeUInt32BE(sub, 9);
}

/** LMDB limits the length of keys, so they are hashed. */
function metaKey(key: string): Buffer {
  return Buffer.concat([metaStart, createHash('sha256').update(key).digest().subarray(0, 16)]);
}

function encodeMetaRecord(key: string, value: Uint8Array): Buffer {
  const name = Buffer.from(key);
  const keyLength = Buffer.allocUnsafe(4);
  keyLength.writeUInt32BE(name.byteLength);
  return Buffer.concat([keyLength, name, value]);
}

interface FileBytes {
  readonly total: number;
  readonly used: number;
}

/** Computes the sizes from getStats(), which the library does not type. */
function measureFile(database: RootDatabase<Buffer, Buffer>): FileBytes {
  const stats = new Map<string, unknown>(Object.entries(database.getStats()));
  const readStat = (name: string): number => {
    const value = stats.get(name);
    if (typeof value !== 'number') throw new Error(`lmdb does not report ${name}`);
    return value;
  };
  const pageBytes = readStat('pageSize');
  // The 2 stands for LMDB's two meta pages.
  const usedPages =
    2 + readStat('treeBranchPageCount') + readStat('treeLeafPageCount') + readStat('overflowPages');
  return { total: (readStat('lastPageNumber') + 1) * pageBytes, used: usedPages * pageBytes };
}
