import type { World } from '@kubelab/world';

interface Waiter {
  readonly order: number;
  readonly proceed: () => void;
}

/**
 * Runs long tasks in steps, one step per turn of the event loop. A short request therefore waits for only one
 * step, however many long tasks are running. The oldest work goes first: with round-robin, every task would
 * finish late.
 */
export class TurnQueue {
  readonly #timers: World['timers'];
  #waiters: Waiter[] = [];
  #startedCount = 0;
  #isScheduled = false;

  constructor({ timers }: Pick<World, 'timers'>) {
    this.#timers = timers;
  }

  /** Registers a task. The task awaits the returned function before each step. */
  registerTask(): () => Promise<void> {
    this.#startedCount += 1;
    const order = this.#startedCount;
    return () =>
      new Promise((proceed) => {
        this.#waiters.push({ order, proceed });
        this.#schedule();
      });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiters.length === 0) return;
    this.#isScheduled = true;
    this.#timers.setImmediate(() => {
      this.#isScheduled = false;
      const oldestWaiter = this.#waiters.reduce((first, waiter) =>
        waiter.order < first.order ? waiter : first,
      );
      this.#waiters = this.#waiters.filter((waiter) => waiter !== oldestWaiter);
      oldestWaiter.proceed();
      this.#schedule();
    });
  }
}
