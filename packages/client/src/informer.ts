import { ApiError, type KindInfo, type KubeObject, shareParts } from '@kubelab/api';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Client, KindClient, ListOptions } from './client.js';

const defaultRetryDelayMinMs = 50;
const retryDelayMaxMs = 5_000;
/** A longer Retry-After is shortened to this. */
const retryAfterMaxMs = 60_000;
/**
 * A kind counts as forbidden when it was refused for this long. The delay gives a new cluster time to create
 * its RBAC roles.
 */
const forbiddenAfterMs = 5_000;
/**
 * A warning is logged only after a kind has been forbidden for this long, because a busy machine needs more
 * time to create the RBAC roles.
 */
const warnAfterMs = 30_000;

export interface InformerHandlers<T> {
  /**
   * `oldObject` is undefined for a new object; otherwise it has the same uid. The trace belongs to the write
   * that caused the change, if it is known.
   */
  changed?(object: T, oldObject: T | undefined, trace: Traceparent | undefined): void;
  deleted?(object: T, trace: Traceparent | undefined): void;
}

export interface InformerOptions extends Omit<ListOptions, 'resourceVersion'> {
  readonly world: World;
  readonly log: Logger;
  /** For built-in kinds: if the server does not serve the kind, the informer is synced and empty. */
  readonly mayBeAbsent?: boolean;
  /** The first delay before a failed list or watch is retried. Jitter shortens it by up to half. */
  readonly retryDelayMinMs?: number;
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
 */
export class Informer<T extends KubeObject> {
  readonly #client: KindClient<T>;
  readonly #options: InformerOptions;
  readonly #objects = new Map<string, T>();
  readonly #handlers: InformerHandlers<T>[] = [];
  readonly #namespaceIndex = new ObjectIndex<T>((object) => [object.metadata.namespace ?? '']);
  readonly #indexes: ObjectIndex<T>[] = [this.#namespaceIndex];
  readonly #stopController = new AbortController();
  readonly #syncWaiters: (() => void)[] = [];
  readonly #syncOrForbiddenWaiters: (() => void)[] = [];
  /**
   * The object that was added last. The next new object is often a replica of the same workload, and can
   * share nested values with this object.
   */
  #lastAdded: T | undefined;
  #synced = false;
  #isForbidden = false;
  #hasWarned = false;
  #firstForbiddenAtMs: number | undefined;

  constructor(client: Client, kind: KindInfo, options: InformerOptions) {
    this.#client = client.for<T>(kind);
    this.#options = options;
  }

  /** True after the first list. */
  get synced(): boolean {
    return this.#synced;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopController.abort();
  }

  whenSynced(): Promise<void> {
    return this.#synced ? Promise.resolve() : new Promise((resolve) => this.#syncWaiters.push(resolve));
  }

  /** Resolves when the informer is synced, or when the server keeps forbidding the list. */
  whenSettled(): Promise<void> {
    if (this.#synced || this.#isForbidden) return Promise.resolve();
    return new Promise((resolve) => this.#syncOrForbiddenWaiters.push(resolve));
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

  /** Lists the objects, then watches for changes. Lists again only if changes were lost (410). */
  async #run(): Promise<void> {
    const { world, log, retryDelayMinMs = defaultRetryDelayMinMs } = this.#options;
    const { signal } = this.#stopController;
    let delayMs = retryDelayMinMs;
    let version: string | undefined;
    while (!signal.aborted) {
      let retryAfterMs = 0;
      try {
        version ??= await this.#list();
        for await (const event of this.#client.watch(
          { ...this.#options, resourceVersion: version },
          signal,
        )) {
          delayMs = retryDelayMinMs;
          version = event.object.metadata.resourceVersion ?? version;
          if (event.type === 'DELETED') this.#remove(event.object, event.trace);
          else if (event.type !== 'BOOKMARK') this.#put(event.object, event.trace);
        }
        delayMs = retryDelayMinMs;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (signal.aborted) return;
        if (!this.#synced) this.#handleListError(error);
        // Retry quickly while no server is reachable: it causes no load, and the watch resumes sooner.
        if (version !== undefined && error.code === 503) delayMs = retryDelayMinMs;
        retryAfterMs = Math.min(retryAfterMaxMs, (error.status.details?.retryAfterSeconds ?? 0) * 1000);
        // 410: the changes since this version are no longer available, so list again.
        if (error.code === 410) version = undefined;
        log.debug(
          { resource: this.#client.kind.resource, error: error.message },
          'the watch was interrupted; reconnecting',
        );
      }
      if (signal.aborted) return;
      // The sleep rejects only when the informer stops, which ends the loop.
      await world.timers
        .sleep(retryAfterMs + delayMs * (0.5 + world.random.next() / 2), signal)
        .catch(() => {});
      delayMs = Math.min(retryDelayMaxMs, delayMs * 2);
    }
  }

  async #list(): Promise<string> {
    const { items, resourceVersion } = await this.#client.list(this.#options, {
      signal: this.#stopController.signal,
    });
    const listedKeys = new Set(items.map(keyOf));
    for (const [key, object] of [...this.#objects]) if (!listedKeys.has(key)) this.#remove(object, undefined);
    for (const item of items) this.#put(item, undefined);
    this.#markSynced();
    return resourceVersion;
  }

  #markSynced(): void {
    this.#synced = true;
    for (const wake of [...this.#syncWaiters.splice(0), ...this.#syncOrForbiddenWaiters.splice(0)]) wake();
  }

  #handleListError({ code, message }: ApiError): void {
    const { world, log, mayBeAbsent } = this.#options;
    const { resource, group, version } = this.#client.kind;
    if (code === 404 && mayBeAbsent === true) {
      log.warn(
        { resource, group, version },
        'the apiserver does not serve this kind; treating its list as empty',
      );
      this.#markSynced();
    } else if (code === 403 && !this.#hasWarned) {
      this.#firstForbiddenAtMs ??= world.clock.monotonicMs();
      const forbiddenForMs = world.clock.monotonicMs() - this.#firstForbiddenAtMs;
      if (forbiddenForMs < forbiddenAfterMs) return;
      const logMessage = 'listing this kind is forbidden; retrying until the RBAC rules allow it';
      this.#hasWarned = forbiddenForMs >= warnAfterMs;
      if (this.#hasWarned) log.warn({ resource, error: message }, logMessage);
      else if (!this.#isForbidden) log.info({ resource, error: message }, logMessage);
      this.#isForbidden = true;
      for (const wake of this.#syncOrForbiddenWaiters.splice(0)) wake();
    }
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
