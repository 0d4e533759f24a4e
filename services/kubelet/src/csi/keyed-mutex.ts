/**
 * Serializes operations that have the same key. The queues need no limit, because the only callers are a
 * bounded number of pod workers and volume manager workers.
 */
export class KeyedMutex {
  readonly #lastOperation = new Map<string, Promise<unknown>>();

  async runExclusive<T>(key: string, operation: () => Promise<T>): Promise<T> {
    const result = Promise.allSettled([this.#lastOperation.get(key)]).then(operation);
    this.#lastOperation.set(key, result);
    try {
      return await result;
    } finally {
      if (this.#lastOperation.get(key) === result) this.#lastOperation.delete(key);
    }
  }
}
