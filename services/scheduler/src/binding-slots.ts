/**
 * A semaphore that limits how many pod bindings call the apiserver concurrently. A binding that only waits
 * (for a permit, or for a volume to be provisioned) releases its slot, so that a missing provisioner does not
 * delay other pods. Slots are granted in the order of the requests.
 */
export class BindingSlots {
  readonly #waiters: (() => void)[] = [];
  #freeSlots: number;

  constructor(count: number) {
    this.#freeSlots = count;
  }

  /** Acquires a slot without waiting. Returns false if no slot is free. */
  tryAcquire(): boolean {
    if (this.#freeSlots === 0) return false;
    this.#freeSlots -= 1;
    return true;
  }

  async acquire(): Promise<void> {
    if (this.tryAcquire()) return;
    await new Promise<void>((resolve) => {
      this.#waiters.push(resolve);
    });
  }

  /** Releases a slot, which goes to the longest-waiting caller. */
  release(): void {
    const next = this.#waiters.shift();
    if (next === undefined) this.#freeSlots += 1;
    else next();
  }

  /** Releases the caller's slot while `wait` runs, and reacquires a slot afterwards. */
  async releaseDuring<T>(wait: () => Promise<T>): Promise<T> {
    this.release();
    try {
      return await wait();
    } finally {
      await this.acquire();
    }
  }
}
