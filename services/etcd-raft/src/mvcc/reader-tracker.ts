import { storeError } from '@kubelab/store';
import type { Timers } from '@kubelab/world';

/**
 * Tracks the readers that need a consistent view of the MVCC store for several turns of the event loop:
 * hashes and snapshots. While there are readers, compaction frees nothing. When a restore replaces the
 * store's state, all readers are aborted.
 */
export class ReaderTracker {
  readonly #timers: Pick<Timers, 'setImmediate'>;
  #readerCount = 0;
  #waiters: (() => void)[] = [];
  #generation = 0;

  constructor(timers: Pick<Timers, 'setImmediate'>) {
    this.#timers = timers;
  }

  /**
   * Increases when the store is restored from a snapshot or closed. Work that started in an earlier
   * generation must stop.
   */
  get generation(): number {
    return this.#generation;
  }

  /** Aborts all work on the current state. */
  abortAll(): void {
    this.#generation += 1;
    this.#wakeWaiters();
  }

  /**
   * Prevents compaction from freeing versions until the returned function is called. Calling that function
   * again has no effect.
   */
  registerReader(): () => void {
    let isRegistered = true;
    this.#readerCount += 1;
    return () => {
      if (!isRegistered) return;
      isRegistered = false;
      this.#readerCount -= 1;
      if (this.#readerCount === 0) this.#wakeWaiters();
    };
  }

  /** Resolves when there are no readers, or the state of `generation` was replaced. */
  async waitForNoReaders(generation: number): Promise<void> {
    while (this.#readerCount > 0 && generation === this.#generation)
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  /**
   * Runs one step of the generator per turn of the event loop. Rejects with `unavailable` if the state is
   * replaced meanwhile.
   */
  async runInSteps<T>(work: Generator<void, T, undefined>): Promise<T> {
    const generation = this.#generation;
    const release = this.registerReader();
    try {
      for (;;) {
        const step = work.next();
        if (step.done === true) return step.value;
        await this.nextTurn();
        if (generation !== this.#generation) throw storeError('unavailable');
      }
    } finally {
      release();
    }
  }

  /** Wraps an iterator so that it counts as a reader until it is exhausted or return() is called. */
  trackIterator(chunks: Iterator<Uint8Array, void, undefined>): IterableIterator<Uint8Array> {
    const generation = this.#generation;
    const release = this.registerReader();
    let isFinished = false;
    const finish = () => {
      isFinished = true;
      release();
      return { done: true as const, value: undefined };
    };
    return {
      [Symbol.iterator]() {
        return this;
      },
      next: () => {
        if (isFinished) return finish();
        if (generation === this.#generation) {
          const step = chunks.next();
          return step.done === true ? finish() : step;
        }
        finish();
        throw new Error('the state was replaced while a snapshot of it was read: take another one');
      },
      return: finish,
    };
  }

  readonly nextTurn = (): Promise<void> =>
    new Promise((resolve) => {
      this.#timers.setImmediate(resolve);
    });

  #wakeWaiters(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const resolve of waiters) resolve();
  }
}
