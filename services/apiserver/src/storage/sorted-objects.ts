import type { StoredObject } from './stored-object.js';

/**
 * The objects of a watch cache, sorted by key. Each change is inserted at its position, which is cheaper than
 * sorting all objects for the next list.
 */
export class SortedObjects {
  readonly #byKey = new Map<string, StoredObject>();
  readonly #sorted: StoredObject[] = [];
  #snapshot: readonly StoredObject[] | undefined;

  get size(): number {
    return this.#sorted.length;
  }

  get(key: string): StoredObject | undefined {
    return this.#byKey.get(key);
  }

  values(): Iterable<StoredObject> {
    return this.#sorted;
  }

  /**
   * Returns the same array until an object changes, so callers can cache results that they derive from it.
   */
  all(): readonly StoredObject[] {
    this.#snapshot ??= [...this.#sorted];
    return this.#snapshot;
  }

  set(stored: StoredObject): void {
    this.#snapshot = undefined;
    const { key } = stored;
    const index = this.#lowerBound(key);
    const isReplacement = this.#byKey.has(key);
    this.#byKey.set(key, stored);
    if (index === this.#sorted.length) this.#sorted.push(stored);
    else this.#sorted.splice(index, isReplacement ? 1 : 0, stored);
  }

  delete(key: string): boolean {
    if (!this.#byKey.delete(key)) return false;
    this.#snapshot = undefined;
    this.#sorted.splice(this.#lowerBound(key), 1);
    return true;
  }

  clear(): void {
    this.#snapshot = undefined;
    this.#byKey.clear();
    this.#sorted.length = 0;
  }

  /**
   * Returns a copy of the objects whose keys begin with `prefix` and follow `after`.
   * Later changes do not affect it.
   */
  slice(prefix: string, after = ''): StoredObject[] {
    const startIndex = after === '' ? this.#lowerBound(prefix) : this.#lowerBound(`${after}\0`);
    return this.#sorted.slice(startIndex, this.#lowerBound(`${prefix}\uffff`));
  }

  /** Index of the first key that is greater than or equal to `key`. */
  #lowerBound(key: string): number {
    let low = 0;
    let high = this.#sorted.length;
    // Most new keys belong at the end.
    const last = this.#sorted[high - 1];
    if (last === undefined || last.key < key) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const candidate = this.#sorted[middle];
      if (candidate !== undefined && candidate.key < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
