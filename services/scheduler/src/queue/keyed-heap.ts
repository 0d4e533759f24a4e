import { Heap } from '@kubelab/world';

interface Entry<T> {
  readonly key: string;
  readonly sequence: number;
  item: T;
  /** The entry's index in the heap. */
  index: number;
}

/**
 * A priority queue whose items can also be read, replaced and removed by key. Items that compare equal are
 * popped in insertion order.
 */
export class KeyedHeap<T> {
  readonly #entries = new Map<string, Entry<T>>();
  readonly #heap: Heap<Entry<T>>;
  #lastSequence = 0;

  constructor(compare: (a: T, b: T) => number) {
    this.#heap = new Heap({
      isBefore: (a, b) => (compare(a.item, b.item) || a.sequence - b.sequence) < 0,
      onMove: (entry, index) => {
        entry.index = index;
      },
    });
  }

  get size(): number {
    return this.#heap.size;
  }

  get(key: string): T | undefined {
    return this.#entries.get(key)?.item;
  }

  peek(): T | undefined {
    return this.#heap.peek()?.item;
  }

  /**
   * Adds an item, or replaces the one with the same key. A replaced item keeps its position among equal ones.
   */
  put(key: string, item: T): void {
    const existingEntry = this.#entries.get(key);
    if (existingEntry !== undefined) {
      existingEntry.item = item;
      this.#heap.replaceAt(existingEntry.index, existingEntry);
      return;
    }
    this.#lastSequence += 1;
    const entry = { key, sequence: this.#lastSequence, item, index: 0 };
    this.#entries.set(key, entry);
    this.#heap.push(entry);
  }

  pop(): T | undefined {
    const first = this.#heap.peek();
    return first === undefined ? undefined : this.remove(first.key);
  }

  remove(key: string): T | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#entries.delete(key);
    this.#heap.removeAt(entry.index);
    return entry.item;
  }

  values(): T[] {
    return this.#heap.values().map(({ item }) => item);
  }
}
