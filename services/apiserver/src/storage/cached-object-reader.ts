import type { KindInfo, KubeObject } from '@kubelab/api';
import type { Compare } from '@kubelab/store';
import type { RequestScope } from '../request/scope.js';
import { collectionPrefixText, objectKeyText } from './keys.js';
import type { Storage } from './storage.js';

/**
 * Reads objects that admission plugins need from the watch cache, after it has been loaded. Like in
 * Kubernetes, plugins may miss the latest changes.
 */
export class CachedObjectReader {
  readonly #storage: Storage;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  get kubernetesVersion(): Storage['kubernetesVersion'] {
    return this.#storage.kubernetesVersion;
  }

  async list<T extends KubeObject>(kind: KindInfo, namespace?: string): Promise<readonly T[]> {
    const cache = this.#storage.cache(kind);
    // Waiting for revision 0 waits only for the initial load.
    if (!cache.loaded) await cache.waitForRevision(0);
    if (cache.size === 0 || namespace === '') return [];
    return (namespace === undefined ? cache.all() : cache.list(namespace)).map(({ object }) => object as T);
  }

  /** Lists the objects of a namespace: from the store if the request bypasses the caches. */
  listFor<T extends KubeObject>(
    { bypassesCaches }: RequestScope,
    kind: KindInfo,
    namespace: string,
  ): Promise<readonly T[]> {
    return bypassesCaches && namespace !== '' ? this.listStored(kind, namespace) : this.list(kind, namespace);
  }

  async listStored<T extends KubeObject>(kind: KindInfo, namespace: string): Promise<readonly T[]> {
    const page = { namespace, after: '', revision: await this.#storage.currentRevision(), limit: 0 };
    return (await this.#storage.pageAt(kind, page)).objects.map(({ object }) => object as T);
  }

  /** Returns a condition that holds if the namespace has no object of the kind that the cache lacks now. */
  noneMissing(kind: KindInfo, namespace: string): Compare {
    // This runs for every create, and Buffer.from is several times faster than TextEncoder.
    const prefix = collectionPrefixText(kind, namespace);
    // The prefix ends with a slash, which is followed by '0' in ASCII.
    const [key, rangeEnd] = [Buffer.from(prefix), Buffer.from(`${prefix.slice(0, -1)}0`)];
    const number = this.#storage.cache(kind).revision + 1;
    return { key, rangeEnd, target: 'createRevision', result: 'less', number };
  }

  /**
   * Reads from the cache, and from the store if the cache does not contain the object,
   * so that new objects are found.
   */
  async get<T extends KubeObject>(kind: KindInfo, namespace: string, name: string): Promise<T | undefined> {
    return (this.cached(kind, namespace, name) ?? (await this.stored(kind, namespace, name))) as
      | T
      | undefined;
  }

  cached(kind: KindInfo, namespace: string, name: string): KubeObject | undefined {
    return this.#storage.cache(kind).get(objectKeyText(kind, namespace, name))?.object;
  }

  stored(kind: KindInfo, namespace: string, name: string): Promise<KubeObject | undefined> {
    return this.#storage.get(kind, namespace, name);
  }
}
