import type { KeyName } from './version.js';

export interface Interval {
  readonly low: KeyName;
  /** The exclusive upper bound, or undefined if the interval is unbounded. */
  readonly high: KeyName | undefined;
}

/** Sorts after every key name, because a KeyName has one character of at most 0xff per byte. */
const unboundedEnd = '\u0100';

/**
 * Finds all key ranges that contain a given key, in O(log n + found). It is an augmented tree in a sorted
 * list (see Cormen et al., Interval trees): the middle of each slice is its root, and `#maxHigh` at that
 * index is the largest upper bound in the slice. Changes only mark the index as unsorted. It is sorted at the
 * next lookup, so thousands of changes between two lookups cost a single sort.
 */
export class IntervalIndex<T extends Interval> {
  readonly #intervals = new Set<T>();
  #sortedIntervals: T[] = [];
  #maxHigh: string[] = [];
  #isSorted = true;

  add(interval: T): void {
    this.#intervals.add(interval);
    this.#isSorted = false;
  }

  delete(interval: T): void {
    if (this.#intervals.delete(interval)) this.#isSorted = false;
  }

  get size(): number {
    return this.#intervals.size;
  }

  visit(name: KeyName, visitor: (interval: T) => void): void {
    if (this.#intervals.size === 0) return;
    if (!this.#isSorted) this.#sort();
    this.#visitSubtree(name, 0, this.#sortedIntervals.length, visitor);
  }

  #sort(): void {
    this.#sortedIntervals = [...this.#intervals].sort((a, b) => (a.low < b.low ? -1 : a.low > b.low ? 1 : 0));
    this.#maxHigh = new Array<string>(this.#sortedIntervals.length).fill('');
    this.#computeMaxHigh(0, this.#sortedIntervals.length);
    this.#isSorted = true;
  }

  #computeMaxHigh(from: number, to: number): string {
    if (from >= to) return '';
    const middle = (from + to) >> 1;
    const interval = this.#sortedIntervals[middle];
    let max = interval === undefined ? '' : (interval.high ?? unboundedEnd);
    for (const high of [this.#computeMaxHigh(from, middle), this.#computeMaxHigh(middle + 1, to)])
      if (high > max) max = high;
    this.#maxHigh[middle] = max;
    return max;
  }

  #visitSubtree(name: KeyName, from: number, to: number, visitor: (interval: T) => void): void {
    if (from >= to) return;
    const middle = (from + to) >> 1;
    const interval = this.#sortedIntervals[middle];
    if (interval === undefined || (this.#maxHigh[middle] ?? '') <= name) return;
    this.#visitSubtree(name, from, middle, visitor);
    if (interval.low > name) return;
    if ((interval.high ?? unboundedEnd) > name) visitor(interval);
    this.#visitSubtree(name, middle + 1, to, visitor);
  }
}
