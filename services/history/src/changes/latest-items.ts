/** The size limit of a response that contains objects. */
const responseBytesMax = 4 * 2 ** 20;

interface Entry<T> {
  readonly item: T;
  readonly timeMs: number;
  readonly bytes: number;
  readonly key: string | undefined;
}

/**
 * Collects search results in any order, and retains only the newest: at most `limit` items and
 * `responseBytesMax` bytes.
 */
export class LatestItems<T> {
  /** The number of items that were left out. */
  omittedCount = 0;
  /** Items before this time cannot be among the latest, so the search need not look for them. */
  cutoffMs = 0;
  readonly #limit: number;
  #entries: Entry<T>[] = [];
  #bytes = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Only the latest item for each `key` is used. */
  add(item: T, timeMs: number, bytes: number, key?: string): void {
    this.#entries.push({ item, timeMs, bytes, key });
    this.#bytes += bytes;
    // Allow 25% above the limits, so that the entries need not be sorted after every addition.
    if (this.#entries.length > this.#limit * 1.25 || this.#bytes > responseBytesMax * 1.25) this.#trim();
  }

  /** Returns the items, oldest first. */
  finish(): T[] {
    this.#trim();
    return this.#entries.map(({ item }) => item).reverse();
  }

  #trim(): void {
    const retainedEntries: Entry<T>[] = [];
    const seenKeys = new Set<string | undefined>();
    const distinctEntries = this.#entries
      .sort((a, b) => b.timeMs - a.timeMs)
      .filter(({ key }) => key === undefined || (!seenKeys.has(key) && seenKeys.add(key)));
    this.#bytes = 0;
    for (const entry of distinctEntries) {
      const isFull = retainedEntries.length >= this.#limit || this.#bytes + entry.bytes > responseBytesMax;
      if (isFull) {
        this.cutoffMs = Math.max(this.cutoffMs, entry.timeMs);
        break;
      }
      retainedEntries.push(entry);
      this.#bytes += entry.bytes;
    }
    this.omittedCount += distinctEntries.length - retainedEntries.length;
    this.#entries = retainedEntries;
  }
}
