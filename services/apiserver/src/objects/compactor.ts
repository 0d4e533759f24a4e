import { FlagError } from '@kubelab/component';
import { StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';
import { parsePeriodMs } from '@kubelab/world/duration';
import { bytesOf, internalPrefix } from '../storage/keys.js';
import type { Storage } from '../storage/storage.js';

/** kube-apiserver's default of --etcd-compaction-interval. */
export const compactionIntervalMsDefault = 300_000;
/**
 * The history size that triggers an early compaction. It counts written keys and values, as reported by the
 * store's events.
 */
const historyBytesMax = 64 * 2 ** 20;
/**
 * Minimum time between early compactions: clients that list in pages still need
 * the revision of their first page.
 */
const earlyIntervalMs = 60_000;
const checkEveryMsMin = 100;
const compactionKey = bytesOf(`${internalPrefix}/compaction`);

type CompactableStorage = Pick<Storage, 'store' | 'writtenBytes' | 'forgetHistory'>;

interface Checkpoint {
  readonly atMs: number;
  readonly revision: number;
  /** Value of Storage.writtenBytes at that time. */
  readonly writtenBytes: number;
}

/**
 * Compacts the store's history. Each round compacts to the revision of the previous round (like
 * kube-apiserver's compact_rev_key), so history is kept for one to two intervals. The watch caches drop
 * the same part of their history.
 */
export class Compactor {
  readonly #world: Pick<World, 'clock'>;
  readonly #storage: CompactableStorage;
  readonly #intervalMs: number;
  /** The previous round. The next round compacts to its revision. */
  #lastRound: Checkpoint;
  /** The part of `writtenBytes` that is compacted. */
  #compactedBytes = 0;

  constructor(world: Pick<World, 'clock'>, storage: CompactableStorage, intervalMs: number) {
    this.#world = world;
    this.#storage = storage;
    this.#intervalMs = intervalMs;
    this.#lastRound = { atMs: world.clock.monotonicMs(), revision: 0, writtenBytes: 0 };
  }

  /** Interval at which `compactIfDue` should be called. */
  get checkEveryMs(): number {
    return Math.max(checkEveryMsMin, Math.min(this.#intervalMs, earlyIntervalMs));
  }

  /**
   * Compacts if the interval is over or the history is large. Rejects with
   * StoreError if the store does not respond.
   */
  async compactIfDue(): Promise<void> {
    const elapsedMs = this.#world.clock.monotonicMs() - this.#lastRound.atMs;
    const historyBytes = this.#storage.writtenBytes - this.#compactedBytes;
    // Timers may fire slightly early.
    const isDue = elapsedMs >= this.#intervalMs - this.checkEveryMs / 2;
    if (isDue || historyBytes > historyBytesMax) await this.#runRound();
  }

  async #runRound(): Promise<void> {
    const { store, writtenBytes } = this.#storage;
    const { header, kvs } = await store.range({ key: compactionKey });
    const keyRevision = kvs[0]?.modRevision ?? 0;
    const { succeeded } = await store.txn({
      compare: [{ key: compactionKey, target: 'modRevision', result: 'equal', number: keyRevision }],
      success: [{ type: 'put', key: compactionKey, value: bytesOf(String(header.revision)) }],
      failure: [],
    });
    const { revision } = this.#lastRound;
    this.#compactedBytes = this.#lastRound.writtenBytes;
    this.#lastRound = { atMs: this.#world.clock.monotonicMs(), revision: header.revision, writtenBytes };
    if (revision === 0) return;
    this.#storage.forgetHistory(revision);
    if (succeeded) await this.#compact(revision);
  }

  async #compact(revision: number): Promise<void> {
    try {
      await this.#storage.store.compact(revision);
    } catch (error) {
      // Another apiserver has compacted to a later revision.
      if (!(error instanceof StoreError) || error.code !== 'compacted') throw error;
    }
  }
}

/** Parses a duration such as `5m0s`, like kube-apiserver's flag. 0 disables compaction. */
export function readCompactionInterval(text: string): number {
  const intervalMs = parsePeriodMs(text);
  if (intervalMs !== undefined) return intervalMs;
  throw new FlagError(`--etcd-compaction-interval must be a duration like 5m0s, not '${text}'`);
}
