import {
  type KeyRange,
  type RangeRequest,
  type RangeResponse,
  StoreError,
  type StoreEvent,
  type WatchRequest,
} from '../contract.js';
import { storeError } from '../errors.js';

/**
 * Whether this etcd version responds to a watch's progress request only after it has sent all earlier events.
 * Older versions answer immediately with the store's revision, ahead of events that are still to come (etcd
 * issue 15220, fixed in 3.4.25 and 3.5.8). An unknown version counts as old.
 */
export function reportsProgressInOrder(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.+-]/).map(Number);
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 25;
  if (minor === 5) return patch >= 8;
  return minor > 5;
}

export interface ProgressSource {
  /** Version of the member that serves the watch. */
  version(): Promise<string>;
  range(request: RangeRequest): Promise<RangeResponse>;
}

/**
 * Verifies an old server's progress responses by reading the keys. All events up to a revision have been
 * delivered if, at that revision, no key is newer than the last delivered event, and the number of keys
 * matches the delivered events. The check misses a key that was created and deleted in between: its two
 * events may arrive after the progress response. For a watch with filters it never confirms progress. Each
 * stream needs a check of its own.
 */
export class ProgressCheck {
  readonly #source: ProgressSource;
  readonly #range: KeyRange;
  readonly #hasFilters: boolean;
  #isProgressReliable: Promise<boolean> | undefined;
  /** Number of keys in the range after the last delivered event; undefined before the first check. */
  #keyCount: number | undefined;

  constructor(source: ProgressSource, { key, rangeEnd, filters = [] }: WatchRequest) {
    this.#source = source;
    this.#range = rangeEnd === undefined ? { key } : { key, rangeEnd };
    this.#hasFilters = filters.length > 0;
  }

  /** Whether the server is new enough that its progress responses need no verification. */
  isProgressReliable(): Promise<boolean> {
    this.#isProgressReliable ??= this.#source.version().then(reportsProgressInOrder);
    return this.#isProgressReliable;
  }

  recordDelivered(events: readonly StoreEvent[]): void {
    if (this.#keyCount === undefined) return;
    for (const { type, kv } of events) {
      if (type === 'delete') this.#keyCount -= 1;
      else if (kv.version === 1) this.#keyCount += 1;
    }
  }

  /**
   * Whether all events of the revisions `from` to `through` have been delivered; `from` is the first that may
   * be missing. Rejects with `compacted` if that revision is gone.
   */
  async isDelivered({
    from,
    through,
  }: {
    readonly from: number;
    readonly through: number;
  }): Promise<boolean> {
    if (through < from) return true;
    if (this.#hasFilters) return false;
    this.#keyCount ??= await this.#countKeysAt(from - 1);
    try {
      const newerKeysRequest = {
        ...this.#range,
        minModRevision: from,
        keysOnly: true,
        limit: 1,
        revision: through,
      };
      const { kvs, count } = await this.#source.range(newerKeysRequest);
      return kvs.length === 0 && count === this.#keyCount;
    } catch (error) {
      // Compacted meanwhile: the next progress response will have a newer revision.
      if (isCompacted(error)) return false;
      throw error;
    }
  }

  async #countKeysAt(revision: number): Promise<number> {
    if (revision === 0) return 0;
    try {
      return (await this.#source.range({ ...this.#range, countOnly: true, revision })).count;
    } catch (error) {
      // etcd does not report the compact revision, so report the lowest value that it can have.
      if (isCompacted(error)) throw storeError('compacted', { compactRevision: revision + 1, cause: error });
      throw error;
    }
  }
}

function isCompacted(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'compacted';
}
