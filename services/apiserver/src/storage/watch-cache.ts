import { ApiError, eventKind, type KindInfo, statusErrors } from '@kubelab/api';
import { type KeyValue, type Store, StoreError } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { type CacheEvent, EventWindow } from './event-window.js';
import { collectionPrefixText } from './keys.js';
import { type LoadedState, loadKindState } from './load-kind-state.js';
import { undoEvents } from './past-objects.js';
import { PendingWrites } from './pending-writes.js';
import { RevisionWaiters } from './revision-waiters.js';
import { SortedObjects } from './sorted-objects.js';
import type { FeedListener, StoreFeed } from './store-feed.js';
import { isStoredAsServed } from './stored-json.js';
import { type StoredObject, tryDecode, UndecodableError } from './stored-object.js';
import { type ConvertedValue, convertValues } from './version-conversion.js';

const reloadDelayMs = 200;
const revisionTimeoutMs = 3_000;
/** A conversion webhook may take 30 s to respond. */
const conversionTimeoutMs = 32_000;
/**
 * The maximum number of events that arrive while a kind is loaded or converted. If more arrive, the cache
 * reloads.
 */
const pendingEventsMax = 20_000;

export interface Subscriber {
  onEvent(event: CacheEvent): void;
  /** The cache has lost events, for example because of a compaction. The subscriber must start again. */
  onExpired(): void;
  /** The kind has been removed. No more events follow. */
  onClosed?(): void;
}

interface PendingEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly kv: KeyValue;
}

/**
 * All objects of one kind at `revision`, updated by the feed (the etcd watch that all caches share), and the
 * latest events. All clients' reads and watches are served from here. The cache is loaded when it is first
 * used, so callers must await `waitForRevision` before all() and get().
 *
 * If a webhook converts the objects, events arrive after their conversion. If a conversion fails, watches
 * end, as in Kubernetes, and the cache is loaded again when it is next used.
 */
export class WatchCache implements FeedListener {
  readonly kind: KindInfo;
  readonly #world: World;
  readonly #store: Store;
  readonly #feed: StoreFeed;
  readonly #log: Logger;
  readonly #prefix: string;
  readonly #objects = new SortedObjects();
  /** This server's writes whose watch events have not arrived yet. */
  readonly pendingWrites = new PendingWrites();
  /** Keys with values that cannot be decoded, and the previous object, which watchers still have. */
  readonly #undecodableEntries = new Map<string, StoredObject | undefined>();
  readonly #eventWindow = new EventWindow();
  /** All values from this revision on could be decoded, except those in `#undecodableEntries`. */
  #decodableFrom = 0;
  /** Events that arrive while the state is being read. Undefined once the state is loaded. */
  #eventsDuringLoad: PendingEvent[] | undefined = [];
  /** Events that are being converted by a webhook, or wait for that. */
  #unconvertedEvents: PendingEvent[] = [];
  /** The conversion error that ended the last load. The next use of the cache starts a new load. */
  #conversionError: ApiError | undefined;
  /** True from a conversion error until the cache is loaded again. */
  #hasConversionFailed = false;
  /** The revision of the last loaded state or, during a reload, the one that the cache had reached before. */
  #revision = 0;
  #loadCount = 0;
  #loaded = false;
  #started = false;
  #stopped = false;
  readonly #subscribers = new Set<Subscriber>();
  readonly #waiters: RevisionWaiters;

  constructor(dependencies: { world: World; store: Store; feed: StoreFeed; log: Logger }, kind: KindInfo) {
    this.#world = dependencies.world;
    this.#store = dependencies.store;
    this.#feed = dependencies.feed;
    this.#log = dependencies.log;
    this.kind = kind;
    this.#prefix = collectionPrefixText(kind);
    this.#waiters = new RevisionWaiters(dependencies.world, dependencies.feed, this);
  }

  /** Limits the memory that the recent events of all these caches use together. */
  static fitIntoBudget(caches: Iterable<WatchCache>): void {
    EventWindow.fitIntoBudget(Array.from(caches, (cache) => cache.#eventWindow));
  }

  get loaded(): boolean {
    return this.#loaded;
  }

  get revision(): number {
    const [next] = this.#unconvertedEvents;
    if (next !== undefined) return Math.max(this.#revision, next.kv.modRevision - 1);
    return this.#eventsDuringLoad === undefined
      ? Math.max(this.#revision, this.#feed.revision)
      : this.#revision;
  }

  /** The cache can rebuild the states from this revision on. */
  get earliestRevision(): number {
    return Math.max(this.#eventWindow.startRevision, this.#decodableFrom);
  }

  get size(): number {
    return this.#objects.size;
  }

  /** Starts to load the cache. Further calls have no effect. */
  start(): void {
    if (this.#started || this.#stopped) return;
    this.#started = true;
    this.#feed.listen(this.#prefix, this);
  }

  stop(): void {
    this.#stopped = true;
    this.#loadCount += 1;
    this.#feed.unlisten(this.#prefix, this);
  }

  stopAndCloseWatches(): void {
    this.stop();
    this.#waiters.rejectAll(initializingError());
    for (const subscriber of [...this.#subscribers]) subscriber.onClosed?.();
  }

  /** Returns undefined until the cache is loaded. The first call starts the load. */
  get(key: string): StoredObject | undefined {
    this.start();
    return this.#objects.get(key);
  }

  /** Returns the objects without a copy, for callers that iterate over them immediately. */
  values(): Iterable<StoredObject> {
    this.start();
    return this.#objects.values();
  }

  /** Keys of this kind whose values cannot be decoded. all() does not contain them. */
  get undecodableKeys(): string[] {
    return [...this.#undecodableEntries.keys()];
  }

  /**
   * Sorted by key. Returns the same array until an object changes, and an empty
   * one until the cache is loaded.
   */
  all(): readonly StoredObject[] {
    this.start();
    return this.#objects.all();
  }

  /** The objects of a namespace (empty for all) after a key, sorted by key. */
  list(namespace: string, after = ''): StoredObject[] {
    const scope = namespace === '' ? undefined : namespace;
    return this.#objects.slice(collectionPrefixText(this.kind, scope), after);
  }

  /**
   * Like list(), but with the objects as they were at `revision`. Returns undefined if the cache cannot know
   * them, because it has not reached that revision, has dropped later events, or lacks objects that it cannot
   * decode.
   */
  listAtRevision(revision: number, namespace: string, after: string): StoredObject[] | undefined {
    const isInWindow = this.#loaded && this.revision >= revision && revision >= this.earliestRevision;
    if (!isInWindow || this.#undecodableEntries.size > 0) return undefined;
    const scope = namespace === '' ? undefined : namespace;
    const prefix = collectionPrefixText(this.kind, scope);
    return undoEvents(this.#objects.slice(prefix, after), this.#eventWindow.eventsAfter(revision), {
      prefix,
      after,
    });
  }

  /**
   * Resolves once the cache has reached `revision`. Rejects after 3 s (32 s with a conversion webhook) with
   * Timeout (504), or with 429 if it is not loaded yet.
   */
  async waitForRevision(revision: number, signal?: AbortSignal): Promise<void> {
    if (this.#loaded && this.revision >= revision) return;
    if (this.#stopped) throw initializingError();
    this.start();
    if (this.#conversionError !== undefined) this.reload();
    const waitMs = this.kind.custom?.convert === undefined ? revisionTimeoutMs : conversionTimeoutMs;
    if (await this.#waiters.wait(revision, waitMs, signal)) return;
    if (!this.#loaded) throw initializingError();
    throw statusErrors.tooLargeResourceVersion(revision, this.revision);
  }

  /**
   * Whether a conversion has failed. After a failure, this call also starts a reload, unless a reload is in
   * progress.
   */
  failsToConvert(): boolean {
    if (this.#conversionError !== undefined) this.reload();
    return this.#hasConversionFailed;
  }

  /** Throws Expired (410) if the window no longer contains all events after `afterRevision`. */
  assertRetained(afterRevision: number): void {
    if (afterRevision < this.#eventWindow.startRevision)
      throw statusErrors.expired(
        `too old resource version: ${afterRevision} (${this.#eventWindow.startRevision})`,
      );
  }

  /**
   * Reports the events after `afterRevision`, then new ones. Throws Expired (410) if the window no longer
   * contains them.
   */
  subscribe(afterRevision: number, subscriber: Subscriber): () => void {
    this.assertRetained(afterRevision);
    for (const event of this.#eventWindow.events)
      if (event.revision > afterRevision) subscriber.onEvent(event);
    this.#subscribers.add(subscriber);
    return () => void this.#subscribers.delete(subscriber);
  }

  /**
   * Loads the state again. The events between the old and the new state are unknown, so existing
   * watches will have to start again.
   */
  reload(): void {
    this.#revision = this.revision;
    this.#eventsDuringLoad = [];
    this.#unconvertedEvents = [];
    this.#conversionError = undefined;
    this.#loadCount += 1;
    void this.#load(this.#loadCount);
  }

  onEvent(type: 'put' | 'delete', key: string, kv: KeyValue): void {
    if (this.#conversionError !== undefined) return;
    if (this.#eventsDuringLoad === undefined) this.#receiveEvent({ type, key, kv });
    else if (this.#eventsDuringLoad.length < pendingEventsMax) this.#eventsDuringLoad.push({ type, key, kv });
    else this.reload();
  }

  #receiveEvent(event: PendingEvent): void {
    if (this.kind.custom?.convert === undefined) {
      try {
        if (this.#conversionError === undefined) this.#decodeAndApply(event.type, event.key, event.kv);
      } catch (error) {
        // The value has a version that this generation of the CRD lacks.
        if (!(error instanceof ApiError)) throw error;
        this.#failConversion(error);
      }
      return;
    }
    this.#unconvertedEvents.push(event);
    if (this.#unconvertedEvents.length > pendingEventsMax) this.reload();
    else if (this.#unconvertedEvents.length === 1) void this.#convertEvents(this.#loadCount);
  }

  /**
   * Converts events in the order of their arrival. Events that arrive during a conversion are
   * converted together afterwards.
   */
  async #convertEvents(loadNumber: number): Promise<void> {
    const isOutdated = () => this.#stopped || loadNumber !== this.#loadCount;
    while (this.#unconvertedEvents.length > 0) {
      const events = [...this.#unconvertedEvents];
      const values = await convertValues(
        this.kind,
        events.map(({ kv }) => kv),
      ).catch((error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
        if (!isOutdated()) this.#failConversion(error);
      });
      if (values === undefined || isOutdated()) return;
      for (const [at, { type, key }] of events.entries()) {
        this.#unconvertedEvents.shift();
        const value = values[at];
        if (value !== undefined) this.#decodeAndApply(type, key, value);
      }
    }
    this.onRevisionAdvanced();
  }

  #failConversion(error: ApiError): void {
    this.#log.warn({ resource: this.kind.resource, error: error.message }, 'the conversion failed');
    this.#revision = this.revision;
    this.#conversionError = error;
    this.#hasConversionFailed = true;
    this.#loaded = false;
    this.#eventsDuringLoad = [];
    this.#unconvertedEvents = [];
    this.#waiters.rejectAll(error);
    for (const subscriber of [...this.#subscribers]) subscriber.onClosed?.();
  }

  onRevisionAdvanced(): void {
    if (this.#loaded) this.#waiters.resolveUpTo(this.revision);
  }

  async #load(loadNumber: number): Promise<void> {
    const isOutdated = () => this.#stopped || loadNumber !== this.#loadCount;
    while (!isOutdated()) {
      try {
        const loadedState = await loadKindState(this.#world, this.#store, this.kind, isOutdated);
        if (loadedState !== undefined) this.#replaceState(loadedState);
        return;
      } catch (error) {
        if (error instanceof ApiError && !isOutdated()) {
          this.#failConversion(error);
          return;
        }
        if (!(error instanceof StoreError) && !(error instanceof ApiError)) throw error;
        if (isOutdated()) return;
        this.#log.warn(
          { resource: this.kind.resource, error },
          'could not load the watch cache from etcd; retrying',
        );
        await this.#world.timers.sleep(reloadDelayMs);
      }
    }
  }

  #replaceState({ objects, revision }: LoadedState): void {
    this.#objects.clear();
    this.#undecodableEntries.clear();
    for (const decoded of objects) {
      if (decoded instanceof UndecodableError) {
        this.#markUndecodable(decoded, undefined);
        continue;
      }
      decoded.shareParts();
      this.#objects.set(decoded);
    }
    this.#eventWindow.reset(revision);
    this.#decodableFrom = revision;
    this.#revision = revision;
    if (this.#loaded) for (const subscriber of [...this.#subscribers]) subscriber.onExpired();
    this.#loaded = true;
    this.#hasConversionFailed = false;
    const bufferedEvents = this.#eventsDuringLoad ?? [];
    this.#eventsDuringLoad = undefined;
    for (const { type, key, kv } of bufferedEvents)
      if (kv.modRevision > revision) this.#receiveEvent({ type, key, kv });
    this.onRevisionAdvanced();
  }

  /** Decodes a change of the store and applies it. */
  #decodeAndApply(type: 'put' | 'delete', key: string, kv: ConvertedValue): void {
    // The loaded state was newer than the feed and already contains this event.
    if (kv.modRevision <= this.#revision) return;
    const current = type === 'put' ? tryDecode(this.kind, kv, this.pendingWrites.take(key, kv)) : undefined;
    const previousObject = this.#objects.get(key) ?? this.#undecodableEntries.get(key);
    if (current instanceof UndecodableError) {
      this.#objects.delete(key);
      this.#markUndecodable(current, previousObject);
      return;
    }
    // Watchers still have the object from before its value became undecodable. They receive the repair or
    // deletion as a change of that object.
    if (this.#undecodableEntries.delete(key)) {
      this.#decodableFrom = kv.modRevision;
      if (previousObject !== undefined) this.#objects.set(previousObject);
    }
    const apply = () => this.#apply(current, key, kv.modRevision, kv.trace);
    if (current === undefined || !isStoredAsServed(this.kind)) apply();
    else current.withValue(kv.value, apply);
  }

  #markUndecodable(error: UndecodableError, previousObject: StoredObject | undefined): void {
    this.#undecodableEntries.set(error.key, previousObject);
    this.#log.error(
      { resource: this.kind.resource, key: error.key, error },
      'a value in etcd is not a valid object; omitting it from lists',
    );
  }

  /** Updates the object, keeps the event for later watches, and notifies the current subscribers. */
  #apply(current: StoredObject | undefined, key: string, revision: number, trace: string | undefined): void {
    const previous = this.#objects.get(key);
    if (current === undefined) this.#objects.delete(key);
    else this.#objects.set(current);
    if (current === undefined && previous === undefined) return;
    const event: CacheEvent = { revision, current, previous, trace };
    this.#eventWindow.add(event);
    current?.shareParts();
    current?.beginDelivery();
    previous?.beginDelivery();
    for (const subscriber of [...this.#subscribers]) subscriber.onEvent(event);
    current?.endDelivery();
    previous?.endDelivery();
  }

  /**
   * The objects that clients seldom read and that are not compressed yet: earlier versions, and all Events.
   */
  coldObjects(): StoredObject[] {
    const candidates: StoredObject[] = [];
    for (const { previous } of this.#eventWindow.events)
      if (previous?.isCompressed === false) candidates.push(previous);
    if (this.kind.kind === eventKind.kind && this.kind.custom === undefined)
      for (const stored of this.#objects.values()) if (!stored.isCompressed) candidates.push(stored);
    return candidates;
  }

  /**
   * Drops events up to `revision` until the rest is small. Watches that begin before a dropped event get 410.
   */
  forgetHistory(revision: number): void {
    this.#eventWindow.forgetHistory(revision);
  }
}

const initializingError = () => statusErrors.tooManyRequests('storage is (re)initializing', 1);
