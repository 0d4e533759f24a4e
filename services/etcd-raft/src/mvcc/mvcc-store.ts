import {
  type Key,
  type KeyRange,
  type KeyValue,
  type RangeRequest,
  type ResponseHeader,
  type StoreError,
  type StoreEvent,
  storeError,
  type TxnRequest,
} from '@kubelab/store';
import type { Traceparent } from '@kubelab/telemetry';
import type { Timers } from '@kubelab/world';
import type { Backend, BackendMeta, BackendState } from './backend.js';
import { createHashFilter, type HashedVersions, hashMeta, hashVersions } from './hash.js';
import { KeyIndex, latestRevision, nameBounds } from './key-index.js';
import { type RangeResult, readRange } from './range.js';
import { ReaderTracker } from './reader-tracker.js';
import { readSnapshot, type SnapshotOptions, writeSnapshot } from './snapshot.js';
import { Sweeper } from './sweeper.js';
import {
  type Leases,
  runTxn,
  Transaction,
  type TxnReader,
  type TxnResult,
  type TxnTarget,
} from './transaction.js';
import { validateRange } from './txn.js';
import { toKeyValue, type Version } from './version.js';
import { VersionLog } from './version-log.js';
import { WatchHub } from './watch-hub.js';

export interface MvccStoreOptions {
  readonly backend: Backend;
  readonly leases: Leases;
  /**
   * Long work (compaction, hashes, restore, watches that read history) runs in small steps, one per turn of
   * the event loop.
   */
  readonly timers: Pick<Timers, 'setImmediate'>;
  /** Returns the header of a watch response. */
  readonly header: (revision: number) => ResponseHeader;
}

export interface HashResult {
  /** A CRC-32C. */
  readonly hash: number;
  /** The revision that was hashed. */
  readonly revision: number;
  readonly compactRevision: number;
}

/**
 * etcd's multi-version key-value store (https://etcd.io/docs/v3.5/learning/data_model/).
 * An empty store is at revision 1.
 *
 * txn(), deleteKeys() and compact() apply Raft log entries. They are deterministic, and reads see their
 * effects immediately. commit() then makes a batch of them durable as one unit, and notifies watchers. Reads
 * use the index in memory and load bodies (the key and value bytes) from memory or the backend. A compaction
 * takes effect immediately and frees its space gradually.
 */
export class MvccStore {
  readonly watchHub: WatchHub;
  readonly #backend: Backend;
  readonly #leases: Leases;
  readonly #readers: ReaderTracker;
  /** The state that transactions read and write. */
  readonly #txnTarget: TxnTarget;
  readonly #txnReader: TxnReader;
  readonly #keyIndex = new KeyIndex();
  readonly #versionLog = new VersionLog();
  #revision: number;
  #compactRevision: number;
  #appliedIndex: number;
  readonly #sweeper: Sweeper;
  #isRestoring = false;
  #isClosed = false;

  /** Loads the backend's state synchronously. If it is on disk, a million versions take some seconds. */
  constructor(options: MvccStoreOptions) {
    this.#backend = options.backend;
    this.#leases = options.leases;
    this.#readers = new ReaderTracker(options.timers);
    this.#sweeper = new Sweeper({
      backend: this.#backend,
      keyIndex: this.#keyIndex,
      versionLog: this.#versionLog,
      readers: this.#readers,
      isPaused: () => this.#isClosed || this.#isRestoring,
    });
    this.#txnTarget = {
      currentVersion: (name) => this.#keyIndex.versionAt(name, latestRevision),
      visit: (range, visitor) => this.#keyIndex.visit(range, latestRevision, visitor),
      toKv: this.#toKv,
      leases: options.leases,
      write: (version, parts) => {
        this.#backend.add(version, parts);
        this.#addToIndexAndLog(version);
      },
    };
    this.#txnReader = {
      checkRange: (range) => this.#checkRange(range),
      read: (range) => this.#readRange(range),
    };
    const { state, versions } = options.backend.load();
    for (const version of versions) this.#addToIndexAndLog(version);
    this.#revision = state.revision;
    this.#compactRevision = state.compactRevision;
    this.#appliedIndex = state.appliedIndex;
    this.watchHub = new WatchHub({
      source: {
        revision: () => this.#revision,
        compactRevision: () => this.#compactRevision,
        visit: (from, visitor) => this.#versionLog.visit(from, visitor),
        versionsOf: (name) => this.#keyIndex.versionsOf(name),
        toEvent: this.#toEvent,
      },
      header: options.header,
      nextTurn: this.#readers.nextTurn,
    });
    // Finish a compaction that a crash interrupted.
    this.#sweeper.freeThrough(this.#compactRevision);
  }

  get revision(): number {
    return this.#revision;
  }

  get compactRevision(): number {
    return this.#compactRevision;
  }

  /** The Raft log index of the last commit(), or of the loaded or restored state. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** `appliedIndex` of the last commit that survives a crash; 0 if nothing does. */
  get durableIndex(): number {
    return this.#backend.durableIndex;
  }

  /** Metadata such as leases, users and members, committed together with the keys. */
  get meta(): BackendMeta {
    return this.#backend.meta;
  }

  get bytes(): number {
    return this.#backend.bytes;
  }

  get bytesInUse(): number {
    return this.#backend.bytesInUse;
  }

  /** The size of the data that is committed but not yet durable, which is kept in memory. */
  get backlogBytes(): number {
    return this.#backend.backlogBytes;
  }

  /** The numbers of stored keys and versions, including deleted keys. */
  get counts(): { readonly keys: number; readonly versions: number } {
    return { keys: this.#keyIndex.size, versions: this.#versionLog.length };
  }

  /**
   * Executes a transaction. The caller must have checked it with validateTxn(); the member that proposes it
   * does that once, for all members. A refused transaction changes nothing, is returned as a value, and is
   * refused equally on all members.
   */
  txn(request: TxnRequest, trace: Traceparent | undefined): TxnResult | StoreError {
    const transaction = new Transaction(this.#revision, trace, this.#txnTarget);
    const result = runTxn(request, transaction, this.#txnReader);
    this.#revision = transaction.revision;
    return result;
  }

  /**
   * Executes a transaction that only reads. It is not part of the log, so it may arrive during
   * a restore, and is then refused.
   */
  readTxn(request: TxnRequest): TxnResult | StoreError {
    return this.#checkNotRestoring() ?? this.txn(request, undefined);
  }

  /**
   * Deletes keys as one revision when their lease expires or is revoked. If none of them exists, the revision
   * stays the same. Returns the store's revision.
   */
  deleteKeys(keys: readonly Key[], trace: Traceparent | undefined): number {
    const transaction = new Transaction(this.#revision, trace, this.#txnTarget);
    transaction.deleteKeys(keys);
    this.#revision = transaction.revision;
    return this.#revision;
  }

  /**
   * Discards the history before `revision`. Returns the errors `compacted` and `futureRevision` like etcd.
   * Takes effect immediately; `waitForCompaction` waits until the space is freed.
   */
  compact(revision: number): { readonly revision: number } | StoreError {
    if (revision > this.#revision) return storeError('futureRevision');
    if (revision <= this.#compactRevision) return this.#compactedError();
    this.#compactRevision = revision;
    return { revision: this.#revision };
  }

  /** Resolves when the space of all compactions up to the last commit() is free. */
  waitForCompaction(): Promise<void> {
    return this.#sweeper.waitUntilIdle();
  }

  /** Compresses about 1 MiB of the bodies in memory. Call it periodically. */
  compressNext(): void {
    this.#backend.compressNext?.();
  }

  range(request: RangeRequest): RangeResult | StoreError {
    return (
      this.#checkNotRestoring() ??
      validateRange(request) ??
      this.#checkRange(request) ??
      this.#readRange(request)
    );
  }

  /**
   * Returns the range's events from revision `from` on, in whole revisions, up to about `eventsMax`. All
   * events up to revision `through` are included.
   */
  readChanges(
    range: KeyRange,
    options: { readonly from: number; readonly eventsMax: number; readonly prevKv: boolean },
  ): { readonly events: readonly StoreEvent[]; readonly through: number } | StoreError {
    const { from, eventsMax, prevKv } = options;
    if (from < this.#compactRevision) return this.#compactedError();
    const events: StoreEvent[] = [];
    const bounds = nameBounds(range);
    let through = this.#revision;
    this.#versionLog.visit(from, (version) => {
      if (events.length >= eventsMax && (events.at(-1)?.kv.modRevision ?? 0) < version.main) {
        through = version.main - 1;
        return false;
      }
      if (version.name >= bounds.low && (bounds.high === undefined || version.name < bounds.high))
        events.push(this.#toEvent(version, prevKv));
      return true;
    });
    return { events, through };
  }

  /**
   * Reports all keys with leases to the lessor, after a load or restore. The caller
   * first loads the leases themselves.
   */
  attachLeases(): void {
    for (const segment of this.#versionLog.segments())
      for (const { name, lease, supersededAt } of segment)
        if (lease !== 0n && supersededAt === 0) this.#leases.attach(Buffer.from(name, 'latin1'), lease);
  }

  /** Ends a batch: its changes and `appliedIndex` become durable together. Then watchers are notified. */
  commit(appliedIndex: number): void {
    this.#appliedIndex = appliedIndex;
    this.#backend.commit(this.#currentState());
    this.watchHub.publish();
    this.#sweeper.freeThrough(this.#compactRevision);
  }

  /**
   * Encodes the state at the last commit() (format: snapshot.ts). Call it after commit(), before the next
   * change. The caller must read it to the end or call return(): until then compaction frees nothing.
   */
  snapshot(options?: SnapshotOptions): IterableIterator<Uint8Array> {
    const readBody = (version: Version) => this.#readBody(version);
    const parts = {
      state: this.#currentState(),
      meta: this.meta.entries(''),
      segments: this.#versionLog.segments(),
    };
    const chunks = writeSnapshot(parts, readBody, options);
    return this.#readers.trackIterator(chunks);
  }

  /**
   * Like snapshot(), for writers of other formats. Compaction frees nothing until release() is called.
   * Reading a body throws if the state was replaced meanwhile. Throws while the state is being replaced.
   */
  openView(): StoreView {
    this.#throwIfRestoring();
    const { generation } = this.#readers;
    const release = this.#readers.registerReader();
    const readBody = (version: Version) => {
      if (generation !== this.#readers.generation) throw storeError('unavailable');
      return this.#readBody(version);
    };
    return { state: this.#currentState(), segments: this.#versionLog.segments(), readBody, release };
  }

  /**
   * Replaces everything, including meta. Until it resolves, reads are refused and nothing else may be called.
   * If it rejects, the old state is gone too. Watches continue from the new history if that reaches back far
   * enough. Afterwards the caller loads its state from meta and calls attachLeases().
   */
  async restore(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    this.#isRestoring = true;
    this.#readers.abortAll();
    this.watchHub.pause();
    await this.waitForCompaction();
    this.#clear();
    const { meta } = this;
    const restoredState = await readSnapshot(chunks, {
      addMeta: (key, value) => meta.put(key, value),
      addVersion: (version, body) => {
        this.#backend.add(version, [body]);
        this.#addToIndexAndLog(version);
      },
      afterFrame: async () => {
        // A commit without a state marks the restore as unfinished.
        this.#backend.commit(undefined);
        if (this.#backend.backlogBytes > restoreBacklogBytesMax) await this.#backend.flush();
        else await this.#readers.nextTurn();
      },
    }).catch((error: unknown) => {
      this.#clear();
      this.#backend.commit(undefined);
      throw error;
    });
    this.#revision = restoredState.revision;
    this.#compactRevision = restoredState.compactRevision;
    this.#sweeper.resetAfterRestore(restoredState.compactRevision);
    this.#appliedIndex = restoredState.appliedIndex;
    this.#backend.commit(this.#currentState());
    await this.#backend.flush();
    this.#isRestoring = false;
    this.watchHub.resumeAfterRestore();
  }

  /** Hash of versions and meta without compacted versions. Equal on members that applied the same entries. */
  async hash(): Promise<HashResult> {
    this.#throwIfRestoring();
    const { hashInput, result } = this.#prepareHash(this.#revision);
    const meta = this.meta.entries('');
    const hash = hashMeta(await this.#readers.runInSteps(hashVersions(hashInput)), meta);
    return { ...result, hash };
  }

  /**
   * Like etcd's HashKV: hashes the keys at `revision` (0: the current one), and the changes from the
   * compacted revision up to `revision`.
   */
  async hashKv(revision: number): Promise<HashResult | StoreError> {
    const error = this.#checkNotRestoring() ?? this.#checkRevision(revision);
    if (error !== undefined) return error;
    const { hashInput, result } = this.#prepareHash(revision === 0 ? this.#revision : revision);
    return { ...result, hash: await this.#readers.runInSteps(hashVersions(hashInput)) };
  }

  /** A synchronous hash(), for simulations that compare members at each step. */
  hashSync(): HashResult {
    const { hashInput, result } = this.#prepareHash(this.#revision);
    return { ...result, hash: hashMeta(runToCompletion(hashVersions(hashInput)), this.meta.entries('')) };
  }

  /** Moves bodies out of mostly empty slabs (blocks of memory), and lets the backend free space. */
  async defragment(): Promise<void> {
    await this.waitForCompaction();
    await this.#sweeper.drainSparseSlabs();
    await this.#backend.defragment();
  }

  /** Cancels all watches with `reason`. Everything committed is durable when it resolves. */
  async close(reason: string): Promise<void> {
    this.#isClosed = true;
    this.#readers.abortAll();
    this.watchHub.close(reason);
    await this.waitForCompaction();
    await this.#backend.close();
  }

  #addToIndexAndLog(version: Version): void {
    this.#keyIndex.add(version);
    this.#versionLog.push(version);
  }

  #readRange(request: RangeRequest): RangeResult {
    const { revision = 0 } = request;
    return readRange(this.#keyIndex, request, revision <= 0 ? latestRevision : revision, this.#toKv);
  }

  #checkNotRestoring(): StoreError | undefined {
    return this.#isRestoring ? storeError('unavailable') : undefined;
  }

  #throwIfRestoring(): void {
    const error = this.#checkNotRestoring();
    if (error !== undefined) throw error;
  }

  #checkRange(request: RangeRequest): StoreError | undefined {
    return this.#checkRevision(request.revision ?? 0);
  }

  #checkRevision(revision: number): StoreError | undefined {
    if (revision > this.#revision) return storeError('futureRevision');
    return revision <= 0 || revision >= this.#compactRevision ? undefined : this.#compactedError();
  }

  #compactedError(): StoreError {
    return storeError('compacted', { compactRevision: this.#compactRevision });
  }

  #currentState(): BackendState {
    return {
      revision: this.#revision,
      compactRevision: this.#compactRevision,
      appliedIndex: this.#appliedIndex,
    };
  }

  #readBody(version: Version): Uint8Array {
    const { slab, offset, bodyLength } = version;
    return slab === undefined
      ? this.#backend.readBody(version)
      : slab.bytes.subarray(offset, offset + bodyLength);
  }

  readonly #toKv = (version: Version): KeyValue => {
    const { slab } = version;
    if (slab !== undefined) return toKeyValue(version, slab.bytes, version.offset);
    return toKeyValue(version, this.#backend.readBody(version), 0);
  };

  /** `prevKv` is omitted if a compaction removed it. */
  readonly #toEvent = (version: Version, prevKv: boolean): StoreEvent => {
    const type = version.deleted ? 'delete' : 'put';
    const previousVersion = prevKv ? this.#keyIndex.versionAt(version.name, version.main - 1) : undefined;
    const kv = this.#toKv(version);
    return previousVersion === undefined ? { type, kv } : { type, kv, prevKv: this.#toKv(previousVersion) };
  };

  #clear(): void {
    this.#keyIndex.clear();
    this.#versionLog.clear();
    this.#backend.clear();
  }

  #prepareHash(revision: number): {
    readonly hashInput: HashedVersions;
    readonly result: Omit<HashResult, 'hash'>;
  } {
    const compactRevision = this.#compactRevision;
    const isIncluded = createHashFilter({
      revision,
      compactRevision,
      isEmpty: !this.#keyIndex.hasKeysAt(revision),
    });
    const hashInput = {
      segments: this.#versionLog.segments(),
      isIncluded,
      readBody: (version: Version) => this.#readBody(version),
    };
    return { hashInput, result: { revision, compactRevision } };
  }
}

/** Everything that the store contains at one moment. */
export interface StoreView {
  readonly state: BackendState;
  readonly segments: readonly (readonly Version[])[];
  /** The concatenation of key, value and trace context. */
  readBody(version: Version): Uint8Array;
  release(): void;
}

/** Limit of data that waits for the disk during a restore. */
const restoreBacklogBytesMax = 16 * 1024 * 1024;

function runToCompletion<T>(work: Generator<void, T, undefined>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}
