/**
 * Runs the operations of each key one after the other. Only the workers of pods and of the volume manager
 * call it, so their number bounds the queues.
 */
export class KeyedMutex {
  readonly #lastOperation = new Map<string, Promise<unknown>>();

  async take<T>(key: string, operation: () => Promise<T>): Promise<T> {
    const result = Promise.allSettled([this.#lastOperation.get(key)]).then(operation);
    this.#lastOperation.set(key, result);
    try {
      return await result;
    } finally {
      if (this.#lastOperation.get(key) === result) this.#lastOperation.delete(key);
    }
  }
}
