import {
  type LeaseGrantRequest,
  type LeaseId,
  type RangeRequest,
  type Store,
  type StoreCallOptions,
  type StoreError,
  type StoreWatch,
  storeError,
  type TxnRequest,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/store';

/**
 * A store in which tests can cause failures. Several apiservers may share it, so the underlying store closes
 * only after every apiserver has called close().
 */
export class FaultyStore implements Store {
  /** Whether watch events contain the trace context of the write. A real etcd cannot store it. */
  readonly keepsTraces: boolean;
  readonly #store: Store;
  readonly #onClosed: () => Promise<void>;
  readonly #watches = new Set<BreakableWatch>();
  #refCount = 0;
  #watchHold: Promise<void> | undefined;
  /** While true, every call fails as if etcd had no leader. */
  isUnavailable = false;
  /** Delay for each response of a watch. */
  watchDelayMs = 0;
  /** Called before each transaction, to test race conditions. */
  beforeTxn: (request: TxnRequest) => Promise<void> | void = () => undefined;
  /** Called after each transaction, before its response is returned. */
  afterTxn: (request: TxnRequest) => Promise<void> | void = () => undefined;

  constructor(
    store: Store,
    options: { readonly keepsTraces: boolean; readonly onClosed: () => Promise<void> },
  ) {
    this.#store = store;
    this.keepsTraces = options.keepsTraces;
    this.#onClosed = options.onClosed;
  }

  /** Increments the reference count. Each call needs a matching close(). */
  retain(): this {
    this.#refCount += 1;
    return this;
  }

  async revision(): Promise<number> {
    return (await this.#store.status()).header.revision;
  }

  /** Withholds the responses of all watches until the returned function is called. */
  holdWatches(): () => void {
    let release = () => {};
    this.#watchHold = new Promise((resolve) => {
      release = resolve;
    });
    return release;
  }

  /** Ends all watches with the error for compacted revisions. */
  breakWatches(): void {
    for (const watch of [...this.#watches]) watch.fail(storeError('compacted', { compactRevision: 1 }));
  }

  range(request: RangeRequest, options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.range(request, options));
  }

  async txn(request: TxnRequest, options?: StoreCallOptions) {
    await this.beforeTxn(request);
    const response = await this.#callIfAvailable(() => this.#store.txn(request, options));
    await this.afterTxn(request);
    return response;
  }

  watch(request: WatchRequest, options?: { readonly signal?: AbortSignal }): StoreWatch {
    const watch: BreakableWatch = new BreakableWatch(this.#store.watch(request, options), {
      delay: async () => {
        if (this.#watchHold !== undefined) await this.#watchHold;
        if (this.watchDelayMs > 0) await new Promise((resolve) => setTimeout(resolve, this.watchDelayMs));
      },
      onEnd: () => this.#watches.delete(watch),
    });
    this.#watches.add(watch);
    return watch;
  }

  compact(revision: number, options?: StoreCallOptions & { readonly physical?: boolean }) {
    return this.#callIfAvailable(() => this.#store.compact(revision, options));
  }

  leaseGrant(request: LeaseGrantRequest, options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.leaseGrant(request, options));
  }

  leaseRevoke(id: LeaseId, options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.leaseRevoke(id, options));
  }

  leaseKeepAlive(id: LeaseId, options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.leaseKeepAlive(id, options));
  }

  leaseTimeToLive(id: LeaseId, options?: StoreCallOptions & { readonly keys?: boolean }) {
    return this.#callIfAvailable(() => this.#store.leaseTimeToLive(id, options));
  }

  leaseLeases(options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.leaseLeases(options));
  }

  status(options?: StoreCallOptions) {
    return this.#callIfAvailable(() => this.#store.status(options));
  }

  async close(): Promise<void> {
    this.#refCount -= 1;
    if (this.#refCount > 0) return;
    await this.#store.close();
    await this.#onClosed();
  }

  async #callIfAvailable<T>(operation: () => Promise<T>): Promise<T> {
    if (this.isUnavailable) throw storeError('noLeader');
    return operation();
  }
}

/** Wraps a watch so that a test can delay its responses, or end it with an error. */
class BreakableWatch implements StoreWatch {
  readonly #watch: StoreWatch;
  readonly #delay: () => Promise<void>;
  readonly #onEnd: () => void;
  #error: StoreError | undefined;

  constructor(watch: StoreWatch, hooks: { readonly delay: () => Promise<void>; readonly onEnd: () => void }) {
    this.#watch = watch;
    this.#delay = hooks.delay;
    this.#onEnd = hooks.onEnd;
  }

  requestProgress(): void {
    this.#watch.requestProgress();
  }

  fail(error: StoreError): void {
    this.#error = error;
    this.close();
  }

  close(): void {
    this.#watch.close();
    this.#onEnd();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse> {
    try {
      for await (const response of this.#watch) {
        await this.#delay();
        yield response;
      }
      if (this.#error !== undefined) throw this.#error;
    } finally {
      this.#onEnd();
    }
  }
}
