/**
 * A bounded cache of API objects by key, filled by a list request and updated by a watch. Beyond `itemsMax`
 * items, further keys are only counted in `overflowCount`. Changes notify nobody, so the caller can batch
 * many watch events into one render.
 */
export class Collection<Item extends { readonly key: string }> {
  readonly #itemsMax: number;
  #items = new Map<string, Item>();
  #overflowKeys = new Set<string>();
  #version = 0;
  #sortedCache: { readonly version: number; readonly items: readonly Item[] } | undefined;

  constructor(itemsMax: number) {
    this.#itemsMax = itemsMax;
  }

  get size(): number {
    return this.#items.size;
  }

  /** The number of items that exist but are not stored. */
  get overflowCount(): number {
    return this.#overflowKeys.size;
  }

  /** Increases with each change. */
  get version(): number {
    return this.#version;
  }

  get(key: string): Item | undefined {
    return this.#items.get(key);
  }

  /** Replaces all items. */
  replace(items: Iterable<Item>): void {
    this.#items = new Map();
    this.#overflowKeys = new Set();
    for (const item of items) this.#storeOrCount(item);
    this.#version += 1;
  }

  set(item: Item): void {
    this.#storeOrCount(item);
    this.#version += 1;
  }

  delete(key: string): void {
    if (this.#items.delete(key) || this.#overflowKeys.delete(key)) this.#version += 1;
  }

  /** Sorted by key. Returns the same array until something changes. */
  toSortedArray(): readonly Item[] {
    if (this.#sortedCache?.version !== this.#version) {
      const items = [...this.#items.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
      this.#sortedCache = { version: this.#version, items };
    }
    return this.#sortedCache.items;
  }

  #storeOrCount(item: Item): void {
    if (this.#items.size < this.#itemsMax || this.#items.has(item.key)) this.#items.set(item.key, item);
    else if (this.#overflowKeys.size < this.#itemsMax) this.#overflowKeys.add(item.key);
  }
}
