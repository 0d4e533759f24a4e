import { type KeyValue, prefixEnd, type Store, StoreError, type StoreWatch } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { bytesOf, internalPrefix, objectsPrefix, textOf } from './keys.js';

const restartDelayMs = 200;

/** Receives changes of one kind. Implemented by watch caches. */
export interface FeedListener {
  /**
   * Called when the feed starts or restarts to report writes to this listener. The listener must read the
   * existing state again.
   */
  reload(): void;
  onEvent(type: 'put' | 'delete', key: string, kv: KeyValue): void;
  /**
   * Called when the feed's revision has increased, but only on listeners in the feed's `waitingListeners`
   * set.
   */
  onRevisionAdvanced(): void;
}

/**
 * One watch of the store for all kinds. An apiserver's sixty caches share it, and `revision` is the
 * revision that all of them have reached. The watch covers all keys that kubelab writes, so it also reports
 * revisions that contain no objects.
 *
 * If the watch fails, because of a compaction or because the store is unavailable, it starts
 * again, and all listeners reload.
 */
export class StoreFeed {
  readonly #world: World;
  readonly #store: Store;
  readonly #log: Logger;
  readonly #listeners = new Map<string, Set<FeedListener>>();
  /** Listeners that wait for a revision. */
  readonly waitingListeners = new Set<FeedListener>();
  #watch: StoreWatch | undefined;
  #revision = 0;
  #writtenBytes = 0;
  #stopped = false;

  constructor(world: World, store: Store, log: Logger) {
    this.#world = world;
    this.#store = store;
    this.#log = log;
  }

  /** All listeners have received all events up to this revision. */
  get revision(): number {
    return this.#revision;
  }

  /** Total size of the keys and values in all events, which is the growth of the store's history. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** The number of key prefixes that have a listener. */
  get prefixCount(): number {
    return this.#listeners.size;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped = true;
    this.#watch?.close();
  }

  /** `prefix` has the form that collectionPrefixText() returns: `/registry/apps/deployments/`. */
  listen(prefix: string, listener: FeedListener): void {
    const listeners = this.#listeners.get(prefix) ?? new Set();
    this.#listeners.set(prefix, listeners.add(listener));
    if (this.#watch !== undefined) listener.reload();
  }

  unlisten(prefix: string, listener: FeedListener): void {
    this.#listeners.get(prefix)?.delete(listener);
    if (this.#listeners.get(prefix)?.size === 0) this.#listeners.delete(prefix);
    this.waitingListeners.delete(listener);
  }

  /** Requests the current revision. Without changes, the store reports it only rarely. */
  requestProgress(): void {
    this.#watch?.requestProgress();
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        await this.#watchStore();
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (!this.#stopped) this.#log.warn({ error }, 'the etcd watch failed; reloading all watch caches');
        // The store responds, and a new watch starts after the compaction.
        if (error.code === 'compacted') continue;
      }
      if (this.#stopped) return;
      await this.#world.timers.sleep(restartDelayMs);
    }
  }

  async #watchStore(): Promise<void> {
    const { header } = await this.#store.range({ key: bytesOf(internalPrefix) });
    if (this.#stopped) return;
    const watch = this.#store.watch({
      key: bytesOf(internalPrefix),
      rangeEnd: prefixEnd(bytesOf(objectsPrefix)),
      startRevision: header.revision + 1,
      progressNotify: true,
    });
    this.#watch = watch;
    // Listeners read the state after this point, so it is at least as new as `header.revision`.
    // The watch reports later changes.
    for (const listeners of this.#listeners.values()) for (const listener of listeners) listener.reload();
    this.#advance(header.revision);
    try {
      for await (const { header: responseHeader, events } of watch) {
        for (const { type, kv } of events) this.#dispatch(type, kv);
        this.#advance(responseHeader.revision);
      }
    } finally {
      this.#watch = undefined;
      watch.close();
    }
  }

  #dispatch(type: 'put' | 'delete', kv: KeyValue): void {
    this.#writtenBytes += kv.key.byteLength + kv.value.byteLength;
    const key = textOf(kv.key);
    const listeners = this.#listeners.get(prefixOf(key));
    if (listeners !== undefined) for (const listener of listeners) listener.onEvent(type, key, kv);
  }

  #advance(revision: number): void {
    if (revision > this.#revision) this.#revision = revision;
    for (const listener of [...this.waitingListeners]) listener.onRevisionAdvanced();
  }
}

/** Returns `/registry/apps/deployments/` for `/registry/apps/deployments/default/web`. */
function prefixOf(key: string): string {
  let slashIndex = 0;
  for (let slashes = 0; slashes < 3; slashes += 1) slashIndex = key.indexOf('/', slashIndex + 1);
  return key.slice(0, slashIndex + 1);
}
