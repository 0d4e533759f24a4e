/**
 * Requests the store's current revision, with one request for all concurrent callers. A caller that arrives
 * while a request is under way waits for the next one, because the running request may miss a write that the
 * caller has already seen.
 */
export class RevisionCheck {
  readonly #fetchRevision: () => Promise<number>;
  #running: Promise<number> | undefined;
  #queuedFetch: Promise<number> | undefined;

  constructor(fetchRevision: () => Promise<number>) {
    this.#fetchRevision = fetchRevision;
  }

  current(): Promise<number> {
    if (this.#running === undefined) return this.#startFetch();
    this.#queuedFetch ??= this.#fetchAfter(this.#running);
    return this.#queuedFetch;
  }

  async #fetchAfter(running: Promise<number>): Promise<number> {
    await running.catch(() => undefined); // The callers of the earlier request handle its error.
    this.#queuedFetch = undefined;
    return this.#startFetch();
  }

  #startFetch(): Promise<number> {
    const pending = this.#fetchRevision();
    this.#running = pending;
    const clearRunning = () => {
      if (this.#running === pending) this.#running = undefined;
    };
    pending.then(clearRunning, clearRunning);
    return pending;
  }
}
