import type { ApiError } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { FeedListener, StoreFeed } from './store-feed.js';

const progressIntervalMs = 100;

interface Waiter {
  readonly revision: number;
  /** Called without an error once the cache has reached the revision. */
  settle(error?: ApiError): void;
}

/**
 * Requests that wait until a watch cache has reached a revision. While any request waits, the StoreFeed (the
 * shared etcd watch) notifies that cache of each new revision.
 */
export class RevisionWaiters {
  readonly #world: World;
  readonly #feed: StoreFeed;
  readonly #cache: FeedListener;
  #waiters: Waiter[] = [];

  constructor(world: World, feed: StoreFeed, cache: FeedListener) {
    this.#world = world;
    this.#feed = feed;
    this.#cache = cache;
  }

  /** Resolves with true once `revision` is reached, and with false after `timeoutMs` or an abort. */
  wait(revision: number, timeoutMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    const { timers } = this.#world;
    let cleanUp = () => {};
    const waitResult = new Promise<boolean>((resolve, reject) => {
      const waiter: Waiter = {
        revision,
        settle: (error) => (error === undefined ? resolve(true) : reject(error)),
      };
      this.#waiters.push(waiter);
      this.#feed.waitingListeners.add(this.#cache);
      // Without changes, the store reports its revision only on request.
      const progressTimer = timers.setInterval(() => this.#feed.requestProgress(), progressIntervalMs);
      const timeoutTimer = timers.setTimeout(() => resolve(false), timeoutMs);
      const onAbort = () => resolve(false);
      signal?.addEventListener('abort', onAbort, { once: true });
      cleanUp = () => {
        progressTimer.cancel();
        timeoutTimer.cancel();
        signal?.removeEventListener('abort', onAbort);
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        if (this.#waiters.length === 0) this.#feed.waitingListeners.delete(this.#cache);
      };
    });
    return waitResult.finally(() => cleanUp());
  }

  resolveUpTo(revision: number): void {
    for (const waiter of this.#waiters) if (waiter.revision <= revision) waiter.settle();
  }

  rejectAll(error: ApiError): void {
    for (const waiter of this.#waiters) waiter.settle(error);
  }
}
