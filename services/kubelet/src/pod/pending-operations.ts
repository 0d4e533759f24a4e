/**
 * Tracks the operations that create or remove sandboxes, volumes and containers, so that a stopping kubelet
 * can wait for them. After close(), run() starts nothing and its promise never settles, as if the kubelet had
 * been killed. Otherwise a late operation could create a resource without recording it, or race with another
 * removal of the same resource.
 */
export class PendingOperations {
  readonly #operations = new Set<Promise<unknown>>();
  #isClosed = false;

  run<T>(startOperation: () => Promise<T>): Promise<T> {
    if (this.#isClosed) return new Promise(() => undefined);
    const operation = startOperation().finally(() => this.#operations.delete(operation));
    this.#operations.add(operation);
    return operation;
  }

  /** Resolves when all started work has succeeded or failed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#operations);
  }
}
