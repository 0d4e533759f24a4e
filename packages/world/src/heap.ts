export interface HeapOptions<T> {
  /** Whether `a` leaves the heap before `b`. Must be a strict order. */
  readonly isBefore: (a: T, b: T) => boolean;
  /** Receives each new position of an item, for removeAt() and replaceAt(). */
  readonly onMove?: (item: T, index: number) => void;
}

/** A binary heap: the item at position `n` leaves before those at `2n + 1` and `2n + 2`. */
export class Heap<T extends object> {
  readonly #items: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;
  readonly #onMove: ((item: T, index: number) => void) | undefined;

  constructor({ isBefore, onMove }: HeapOptions<T>) {
    this.#isBefore = isBefore;
    this.#onMove = onMove;
  }

  get size(): number {
    return this.#items.length;
  }

  peek(): T | undefined {
    return this.#items[0];
  }

  push(item: T): void {
    this.#items.push(item);
    this.#siftUp(this.#items.length - 1, item);
  }

  pop(): T | undefined {
    return this.removeAt(0);
  }

  removeAt(index: number): T | undefined {
    const removedItem = this.#items[index];
    if (removedItem === undefined) return undefined;
    const lastItem = this.#items.pop();
    if (lastItem !== undefined && index < this.#items.length) this.replaceAt(index, lastItem);
    return removedItem;
  }

  replaceAt(index: number, item: T): void {
    this.#siftDown(this.#siftUp(index, item), item);
  }

  clear(): void {
    this.#items.length = 0;
  }

  /** In no particular order. */
  values(): readonly T[] {
    return this.#items;
  }

  #put(index: number, item: T): void {
    this.#items[index] = item;
    this.#onMove?.(item, index);
  }

  /** Moves `item` towards the root until the heap order holds. Returns the item's new position. */
  #siftUp(startIndex: number, item: T): number {
    let index = startIndex;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = this.#items[parentIndex];
      if (parent === undefined || !this.#isBefore(item, parent)) break;
      this.#put(index, parent);
      index = parentIndex;
    }
    this.#put(index, item);
    return index;
  }

  /** Moves `item` towards the leaves until the heap order holds. */
  #siftDown(startIndex: number, item: T): void {
    let index = startIndex;
    for (;;) {
      let childIndex = 2 * index + 1;
      let child = this.#items[childIndex];
      const rightChild = this.#items[childIndex + 1];
      if (child !== undefined && rightChild !== undefined && this.#isBefore(rightChild, child)) {
        child = rightChild;
        childIndex += 1;
      }
      if (child === undefined || !this.#isBefore(child, item)) break;
      this.#put(index, child);
      index = childIndex;
    }
    if (index !== startIndex) this.#put(index, item);
  }
}
