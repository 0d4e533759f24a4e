/**
 * Tracks the sandboxes, volumes and containers that a kubelet is creating or removing. Once closed it starts
 * nothing more, and the promises of later calls never settle, as if the kubelet had been killed at this
 * point. Otherwise something could be created without being recorded, or be removed twice at the same time.
 */
export class PendingOperations {
  readonly #pending = new Set<Promise<unknown>>();
  #closed = false;

  run<T>(start: () => Promise<T>): Promise<T> {
    if (this.#closed) return new Promise(() => undefined);
    const operation = start().finally(() => this.#pending.delete(operation));
    this.#pending.add(operation);
    return operation;
  }

  /** Resolves when all started work has succeeded or failed. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.allSettled(this.#pending);
  }
}
