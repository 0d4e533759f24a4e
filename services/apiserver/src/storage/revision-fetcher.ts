/**
 * Requests the store's current revision, with one request for all concurrent callers. A caller that arrives
 * while a request is under way waits for the next one, because the running request may miss a write that the
 * caller has already seen.
 */
export class RevisionFetcher {
  readonly #fetchRevision: () => Promise<number>;
  #activeFetch: Promise<number> | undefined;
  #queuedFetch: Promise<number> | undefined;

  constructor(fetchRevision: () => Promise<number>) {
    this.#fetchRevision = fetchRevision;
  }

  getCurrent(): Promise<number> {
    if (this.#activeFetch === undefined) return this.#startFetch();
    this.#queuedFetch ??= this.#fetchAfter(this.#activeFetch);
    return this.#queuedFetch;
  }

  async #fetchAfter(activeFetch: Promise<number>): Promise<number> {
    await activeFetch.catch(() => undefined); // The callers of the earlier request handle its error.
    this.#queuedFetch = undefined;
    return this.#startFetch();
  }

  #startFetch(): Promise<number> {
    const request = this.#fetchRevision();
    this.#activeFetch = request;
    const clearActiveFetch = () => {
      if (this.#activeFetch === request) this.#activeFetch = undefined;
    };
    request.then(clearActiveFetch, clearActiveFetch);
    return request;
  }
}
