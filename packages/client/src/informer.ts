import { ApiError, type KindInfo, type KubeObject, shareParts, statusErrors } from '@kubelab/api';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Client, KindClient, ListOptions } from './client.js';
import { isKindServed } from './custom-kinds.js';
import { type InformerMonitor, type InformerUsers, monitorOf, type Verb } from './informer-monitor.js';

const defaultRetryDelayMinMs = 50;
const retryDelayMaxMs = 5_000;
/** A longer Retry-After is shortened to this. */
const retryAfterMaxMs = 60_000;
/** A watch that the server has not accepted after this time is canceled and retried. */
const watchOpenTimeoutMs = 10_000;
/** After this time, an open watch has not begun with an ERROR event, and has delivered the missed events. */
const watchProvenAfterMs = 500;

export interface InformerHandlers<T> {
  /**
   * `oldObject` is undefined for a new object; otherwise it has the same uid. The trace belongs to the write
   * that caused the change, if it is known.
   */
  changed?(object: T, oldObject: T | undefined, trace: Traceparent | undefined): void;
  deleted?(object: T, trace: Traceparent | undefined): void;
  /** Called after each list. Objects that were created and deleted since the last event were missed. */
  listed?(): void;
}

export interface InformerOptions extends Omit<ListOptions, 'resourceVersion'> {
  readonly world: World;
  readonly log: Logger;
  /** For built-in kinds: if the server does not serve the kind, the informer is synced and empty. */
  readonly mayBeAbsent?: boolean;
  /** The first delay before a failed list or watch is retried. Jitter shortens it by up to half. */
  readonly retryDelayMinMs?: number;
  /** For reports of a stall. */
  readonly users?: InformerUsers;
}

/** `default/web`, or `node-1` for objects without a namespace. */
export function keyOf(object: KubeObject): string {
  const { namespace, name } = object.metadata;
  return namespace === undefined || namespace === '' ? name : `${namespace}/${name}`;
}

export function splitKey(key: string): { namespace: string | undefined; name: string } {
  const slashIndex = key.indexOf('/');
  return slashIndex < 0
    ? { namespace: undefined, name: key }
    : { namespace: key.slice(0, slashIndex), name: key.slice(slashIndex + 1) };
}

/**
 * Finds objects by a secondary key, for example pods by node or by owner.
 * The informer keeps it up to date.
 */
export interface Index<T> {
  get(key: string): T[];
}

/** Implements Index. An object may have several keys. */
class ObjectIndex<T extends KubeObject> implements Index<T> {
  readonly #keysOf: (object: T) => readonly string[];
  readonly #objectsByKey = new Map<string, Map<string, T>>();

  constructor(keysOf: (object: T) => readonly string[]) {
    this.#keysOf = keysOf;
  }

  get(key: string): T[] {
    return [...(this.#objectsByKey.get(key)?.values() ?? [])];
  }

  replace(objectKey: string, oldObject: T | undefined, object: T | undefined): void {
    const newKeys = new Set(object === undefined ? [] : this.#keysOf(object));
    for (const key of oldObject === undefined ? [] : this.#keysOf(oldObject)) {
      if (newKeys.has(key)) continue;
      const group = this.#objectsByKey.get(key);
      group?.delete(objectKey);
      if (group?.size === 0) this.#objectsByKey.delete(key);
    }
    if (object === undefined) return;
    for (const key of newKeys) {
      const group = this.#objectsByKey.get(key) ?? new Map<string, T>();
      group.set(objectKey, object);
      this.#objectsByKey.set(key, group);
    }
  }
}

/**
 * Keeps a local copy of all objects of a kind: it lists them, then watches for changes, like client-go's
 * reflector and informer. Callers must not modify the objects: all readers share them, and equal nested
 * values are shared between objects to save memory.
 *
 * The copy never goes back in time, whichever apiserver responds. Lists have no resourceVersion, so they are
 * as new as the store, and a watch ignores events that are older than the copy.
 */
export class Informer<T extends KubeObject> {
  readonly kind: KindInfo;
  readonly users: InformerUsers | undefined;
  readonly #cluster: Client;
  readonly #client: KindClient<T>;
  readonly #options: InformerOptions;
  readonly #objects = new Map<string, T>();
  readonly #handlers: InformerHandlers<T>[] = [];
  readonly #namespaceIndex = new ObjectIndex<T>((object) => [object.metadata.namespace ?? '']);
  readonly #indexes: ObjectIndex<T>[] = [this.#namespaceIndex];
  readonly #stopController = new AbortController();
  readonly #syncWaiters: (() => void)[] = [];
  readonly #currentWaiters: (() => void)[] = [];
  /**
   * The object that was added last. The next new object is often a replica of the same workload, and can
   * share nested values with this object.
   */
  #lastAdded: T | undefined;
  #synced = false;
  /** The resourceVersion from which the next watch starts. Undefined if a list is needed. */
  #version: string | undefined;
  #monitor: InformerMonitor | undefined;

  constructor(client: Client, kind: KindInfo, options: InformerOptions) {
    this.kind = kind;
    this.users = options.users;
    this.#cluster = client;
    this.#client = client.for<T>(kind);
    this.#options = options;
  }

  /** True after the first list. */
  get synced(): boolean {
    return this.#synced;
  }

  /** Whether the informer has synced, and has not lost the ability to list since. */
  get isCurrent(): boolean {
    return this.#synced && this.#monitor?.isStalled(this, 'list') !== true;
  }

  start(): void {
    // An informer of one namespace serves a single pod or task, which reports its own failures.
    if (this.#options.namespace === undefined) this.#monitor = monitorOf(this.#cluster);
    void this.#run();
  }

  stop(): void {
    this.#stopController.abort();
    this.#settle('list', 'watch');
  }

  whenSynced(): Promise<void> {
    return this.#synced ? Promise.resolve() : new Promise((resolve) => this.#syncWaiters.push(resolve));
  }

  /** Resolves when `isCurrent` is true, or when the informer stops. */
  whenCurrent(): Promise<void> {
    if (this.isCurrent || this.#stopController.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => this.#currentWaiters.push(resolve));
  }

  /** Calls the handlers for all existing objects, then for changes. */
  addHandlers(handlers: InformerHandlers<T>): void {
    this.#handlers.push(handlers);
    for (const object of this.#objects.values()) handlers.changed?.(object, undefined, undefined);
  }

  get(key: string): T | undefined {
    return this.#objects.get(key);
  }

  get size(): number {
    return this.#objects.size;
  }

  list(): T[] {
    return [...this.#objects.values()];
  }

  /** The objects of one namespace. */
  inNamespace(namespace: string | undefined): T[] {
    return this.#namespaceIndex.get(namespace ?? '');
  }

  /** Adds an index. Each index costs time at every change, so create it once, not per lookup. */
  addIndex(keysOf: (object: T) => readonly string[]): Index<T> {
    const index = new ObjectIndex<T>(keysOf);
    for (const [key, object] of this.#objects) index.replace(key, undefined, object);
    this.#indexes.push(index);
    return index;
  }

  /** Lists the objects, then watches. Lists again if changes were lost (410), or if the watch is stalled. */
  async #run(): Promise<void> {
    const { world, retryDelayMinMs = defaultRetryDelayMinMs } = this.#options;
    const { signal } = this.#stopController;
    const isWatchStalled = () => this.#monitor?.isStalled(this, 'watch') === true;
    let delayMs = retryDelayMinMs;
    const resetDelay = () => {
      delayMs = retryDelayMinMs;
    };
    while (!signal.aborted) {
      const needsList = this.#version === undefined || isWatchStalled();
      let error = needsList ? await this.#attempt('list', () => this.#list()) : undefined;
      const version = this.#version;
      if (version !== undefined && !signal.aborted) {
        error = await this.#attempt('watch', () => this.#watch(version, resetDelay));
        // Retry quickly while no server is reachable: it causes no load, and the watch resumes sooner.
        if (error === undefined || (error.code === 503 && !isWatchStalled())) resetDelay();
      }
      if (signal.aborted) return;
      // 410: the changes since this version are no longer available, so list again.
      if (error?.code === 410) this.#version = undefined;
      const retryAfterMs = Math.min(retryAfterMaxMs, (error?.status.details?.retryAfterSeconds ?? 0) * 1000);
      // The sleep rejects only when the informer stops, which ends the loop.
      await world.timers
        .sleep(retryAfterMs + delayMs * (0.5 + world.random.next() / 2), signal)
        .catch(() => {});
      delayMs = Math.min(retryDelayMaxMs, delayMs * 2);
    }
  }

  /** Returns the request's error, if any. */
  async #attempt(verb: Verb, request: () => Promise<void>): Promise<ApiError | undefined> {
    this.#monitor?.started(this, verb);
    try {
      await request();
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const isAbsent = error.code === 404 && (await this.#isAbsent());
      if (this.#stopController.signal.aborted) return error;
      if (isAbsent) this.#markAbsent();
      else if (verb === 'watch' && error.code === 410) this.#monitor?.settled(this, verb);
      else this.#monitor?.failed(this, verb, error);
      const fields = { resource: this.kind.resource, error: error.message };
      this.#options.log.debug(fields, 'the watch was interrupted; reconnecting');
      return error;
    }
  }

  async #list(): Promise<void> {
    const { items, resourceVersion } = await this.#client.list(this.#options, {
      signal: this.#stopController.signal,
    });
    const listedKeys = new Set(items.map(keyOf));
    for (const [key, object] of [...this.#objects]) if (!listedKeys.has(key)) this.#remove(object, undefined);
    for (const item of items) this.#put(item, undefined);
    this.#version = resourceVersion;
    this.#markSynced();
    this.#settle('list');
    for (const handler of this.#handlers) handler.listed?.();
  }

  async #watch(startVersion: string, onEvent: () => void): Promise<void> {
    const { timers } = this.#options.world;
    const stopSignal = this.#stopController.signal;
    const watchController = new AbortController();
    const cancel = () => watchController.abort();
    stopSignal.addEventListener('abort', cancel, { once: true });
    let timer = timers.setTimeout(cancel, watchOpenTimeoutMs);
    let hasEvents = false;
    const onOpen = () => {
      timer.cancel();
      timer = timers.setTimeout(() => this.#settle('list', 'watch'), watchProvenAfterMs);
    };
    try {
      const options = { ...this.#options, resourceVersion: startVersion };
      for await (const { type, object, trace } of this.#client.watch(
        options,
        watchController.signal,
        onOpen,
      )) {
        if (!hasEvents) this.#monitor?.settled(this, 'watch');
        hasEvents = true;
        onEvent();
        const { resourceVersion = this.#version } = object.metadata;
        // The comparison is false for the opaque versions of some aggregated APIs.
        const isOld = Number(resourceVersion) < Number(this.#version);
        if (!isOld) this.#version = resourceVersion;
        // Some servers report a deletion with the object's last version.
        const isCached = () => this.get(keyOf(object))?.metadata.resourceVersion === resourceVersion;
        if (type === 'DELETED' && (!isOld || isCached())) this.#remove(object, trace);
        else if (type !== 'BOOKMARK' && !isOld) this.#put(object, trace);
      }
    } catch (error) {
      if (!(error instanceof ApiError) || !watchController.signal.aborted) throw error;
    } finally {
      timer.cancel();
      stopSignal.removeEventListener('abort', cancel);
    }
    if (watchController.signal.aborted) throw statusErrors.serviceUnavailable('the watch got no response');
  }

  #settle(...verbs: readonly Verb[]): void {
    this.#monitor?.settled(this, ...verbs);
    for (const wake of this.#currentWaiters.splice(0)) wake();
  }

  #markSynced(): void {
    this.#synced = true;
    for (const wake of this.#syncWaiters.splice(0)) wake();
  }

  /** If discovery fails too, the kind counts as served. */
  async #isAbsent(): Promise<boolean> {
    if (this.#options.mayBeAbsent !== true) return false;
    try {
      return !(await isKindServed(this.#cluster, this.kind, { signal: this.#stopController.signal }));
    } catch (error) {
      if (error instanceof ApiError) return false;
      throw error;
    }
  }

  #markAbsent(): void {
    const { resource, group, version } = this.kind;
    if (!this.#synced)
      this.#options.log.warn(
        { resource, group, version },
        'the apiserver does not serve this kind; treating its list as empty',
      );
    this.#markSynced();
    this.#settle('list', 'watch');
  }

  #put(object: T, trace: Traceparent | undefined): void {
    const key = keyOf(object);
    const cachedObject = this.#objects.get(key);
    // The object was deleted and created again while the watch was interrupted. The UIDs differ, so report
    // the old object as deleted first.
    if (cachedObject !== undefined && cachedObject.metadata.uid !== object.metadata.uid)
      this.#remove(cachedObject, undefined);
    const oldObject = this.#objects.get(key);
    if (oldObject !== undefined && oldObject.metadata.resourceVersion === object.metadata.resourceVersion)
      return;
    // To save memory, equal nested values are replaced by references into the other object.
    shareParts(object, oldObject ?? this.#lastAdded);
    if (oldObject === undefined) this.#lastAdded = object;
    this.#objects.set(key, object);
    for (const index of this.#indexes) index.replace(key, oldObject, object);
    for (const handler of this.#handlers) handler.changed?.(object, oldObject, trace);
  }

  #remove(object: T, trace: Traceparent | undefined): void {
    const key = keyOf(object);
    const cachedObject = this.#objects.get(key);
    this.#objects.delete(key);
    for (const index of this.#indexes) index.replace(key, cachedObject, undefined);
    if (cachedObject !== undefined) for (const handler of this.#handlers) handler.deleted?.(object, trace);
  }
}
