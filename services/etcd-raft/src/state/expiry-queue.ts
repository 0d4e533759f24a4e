import { Heap } from '@kubelab/world';

interface Item<T> {
  readonly id: T;
  readonly atMs: number;
}

/**
 * A priority queue of deadlines, earliest first, used for lease expiry and lease checkpoints. If an item gets
 * a new time, its old element stays in the heap and is skipped later. The heap is rebuilt when more than half
 * of its elements are outdated, so it never has more than about twice the number of items.
 */
export class ExpiryQueue<T> {
  readonly #scheduledItems = new Map<T, Item<T>>();
  /** The items that were already returned as due, with their original deadlines. */
  readonly #takenItems = new Map<T, Item<T>>();
  readonly #heap = new Heap<Item<T>>({ isBefore: (a, b) => a.atMs < b.atMs });

  set(id: T, atMs: number): void {
    this.#takenItems.delete(id);
    this.#insert({ id, atMs });
  }

  remove(id: T): void {
    this.#scheduledItems.delete(id);
    this.#takenItems.delete(id);
  }

  clear(): void {
    this.#scheduledItems.clear();
    this.#takenItems.clear();
    this.#heap.clear();
  }

  /**
   * The deadline that was set for an item. Taking the item and scheduling its retry do not change the result.
   */
  deadlineOf(id: T): number | undefined {
    return (this.#takenItems.get(id) ?? this.#scheduledItems.get(id))?.atMs;
  }

  isTaken(id: T): boolean {
    return this.#takenItems.has(id);
  }

  /**
   * Returns at most `countMax` items that are due. Items that are then neither removed nor set again are
   * returned once more after `retryMs`.
   */
  takeDue(nowMs: number, countMax: number, retryMs: number): readonly T[] {
    const dueItems: Item<T>[] = [];
    for (;;) {
      const earliestItem = this.#heap.peek();
      if (earliestItem === undefined || earliestItem.atMs > nowMs || dueItems.length >= countMax) break;
      this.#heap.pop();
      if (this.#scheduledItems.get(earliestItem.id) === earliestItem) dueItems.push(earliestItem);
    }
    for (const item of dueItems) {
      if (!this.#takenItems.has(item.id)) this.#takenItems.set(item.id, item);
      this.#insert({ id: item.id, atMs: nowMs + retryMs });
    }
    return dueItems.map(({ id }) => id);
  }

  #insert(item: Item<T>): void {
    this.#scheduledItems.set(item.id, item);
    this.#heap.push(item);
    // The margin of 16 avoids frequent rebuilds of a small heap.
    if (this.#heap.size > 2 * this.#scheduledItems.size + 16) this.#rebuild();
  }

  #rebuild(): void {
    this.#heap.clear();
    for (const item of this.#scheduledItems.values()) this.#heap.push(item);
  }
}
