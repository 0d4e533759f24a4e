/**
 * Limits the number of concurrent requests. Further requests wait in FIFO order. The queue needs no limit,
 * because each displayed list or button has only one request at a time.
 */
export class RequestSlots {
  #freeSlots: number;
  readonly #waiters: (() => void)[] = [];

  constructor(count: number) {
    this.#freeSlots = count;
  }

  async run<T>(request: () => Promise<T>): Promise<T> {
    if (this.#freeSlots > 0) this.#freeSlots -= 1;
    else await new Promise<void>((resolve) => this.#waiters.push(resolve));
    try {
      return await request();
    } finally {
      const wakeNext = this.#waiters.shift();
      if (wakeNext === undefined) this.#freeSlots += 1;
      else wakeNext();
    }
  }
}
