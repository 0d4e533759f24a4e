import type { KindInfo, KubeObject } from '@kubelab/api';
import { objectKeyText } from './keys.js';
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

  /**
   * Reads from the cache, and from the store if the cache does not contain the object,
   * so that new objects are found.
   */
  async get<T extends KubeObject>(kind: KindInfo, namespace: string, name: string): Promise<T | undefined> {
    const cached = this.#storage.cache(kind).get(objectKeyText(kind, namespace, name))?.object;
    return (cached ?? (await this.#storage.get(kind, namespace, name))) as T | undefined;
  }
}
