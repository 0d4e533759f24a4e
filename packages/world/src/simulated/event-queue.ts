import { Heap } from '../heap.js';

export interface SimEvent {
  readonly atMs: number;
  readonly sequence: number;
  /** Undefined once cancelled. */
  run: (() => void) | undefined;
}

/** Events ordered by time, then by order of creation, so that the same seed always gives the same order. */
export class EventQueue {
  readonly #heap = new Heap<SimEvent>({
    isBefore: (a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence),
  });
  #lastSequence = 0;

  get size(): number {
    return this.#heap.size;
  }

  push(atMs: number, run: () => void): SimEvent {
    this.#lastSequence += 1;
    const event: SimEvent = { atMs, sequence: this.#lastSequence, run };
    this.#heap.push(event);
    return event;
  }

  peek(): SimEvent | undefined {
    return this.#heap.peek();
  }

  pop(): SimEvent | undefined {
    return this.#heap.pop();
  }
}
