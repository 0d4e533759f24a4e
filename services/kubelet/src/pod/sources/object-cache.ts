import {
  type ClusterTrustBundle,
  type ConfigMap,
  configMapKind,
  knownKind,
  type RuntimeClass,
  type Secret,
  secretKind,
} from '@kubelab/api';
import { type Client, isNotFound } from '@kubelab/client';
import type { World } from '@kubelab/world';

const runtimeClassKind = knownKind('node.k8s.io', 'v1', 'RuntimeClass');
const trustBundleKind = knownKind('certificates.k8s.io', 'v1', 'ClusterTrustBundle');

/** Objects from the cache may be this much older than the API's state. */
const ageMaxMs = 1_000;

/** Caches recent responses by key. */
class RecentResponses<T> {
  readonly #clock: World['clock'];
  /** Sorted by the time of the request. */
  readonly #requests = new Map<
    string,
    { readonly requestedAtMs: number; readonly response: Promise<T | undefined> }
  >();

  constructor(clock: World['clock']) {
    this.#clock = clock;
  }

  /**
   * Resolves to undefined if the object does not exist. An error rejects for all
   * current waiters, and is not cached.
   */
  get(key: string, knownSinceMs: number, load: () => Promise<T>): Promise<T | undefined> {
    const nowMs = this.#clock.monotonicMs();
    for (const [oldKey, { requestedAtMs }] of this.#requests) {
      if (nowMs - requestedAtMs <= ageMaxMs) break;
      this.#requests.delete(oldKey);
    }
    const cachedRequest = this.#requests.get(key);
    if (cachedRequest !== undefined && cachedRequest.requestedAtMs >= knownSinceMs)
      return cachedRequest.response;
    const response: Promise<T | undefined> = load().catch((error: unknown) => {
      if (this.#requests.get(key)?.response === response) this.#requests.delete(key);
      if (isNotFound(error)) return undefined;
      throw error;
    });
    this.#requests.delete(key);
    this.#requests.set(key, { requestedAtMs: nowMs, response });
    return response;
  }
}

/**
 * Caches the ConfigMaps, Secrets and other objects that pods refer to, so that a hundred pods that start
 * together cause one request for a shared object. A pod never gets a response that was requested before the
 * kubelet knew of the pod (`knownSinceMs`), so it sees every object that was written before the pod was
 * created.
 */
export class ObjectCache {
  readonly #client: Client;
  readonly #configMaps: RecentResponses<ConfigMap>;
  readonly #secrets: RecentResponses<Secret>;
  readonly #runtimeClasses: RecentResponses<RuntimeClass>;
  readonly #trustBundles: RecentResponses<ClusterTrustBundle[]>;

  constructor({ clock }: Pick<World, 'clock'>, client: Client) {
    this.#client = client;
    this.#configMaps = new RecentResponses(clock);
    this.#secrets = new RecentResponses(clock);
    this.#trustBundles = new RecentResponses(clock);
    this.#runtimeClasses = new RecentResponses(clock);
  }

  configMap(namespace: string, name: string, knownSinceMs: number): Promise<ConfigMap | undefined> {
    const load = () => this.#client.for<ConfigMap>(configMapKind).get(namespace, name);
    return this.#configMaps.get(`${namespace}/${name}`, knownSinceMs, load);
  }

  secret(namespace: string, name: string, knownSinceMs: number): Promise<Secret | undefined> {
    const load = () => this.#client.for<Secret>(secretKind).get(namespace, name);
    return this.#secrets.get(`${namespace}/${name}`, knownSinceMs, load);
  }

  async trustBundles(fieldSelector: string, knownSinceMs: number): Promise<ClusterTrustBundle[]> {
    const bundleClient = this.#client.for<ClusterTrustBundle>(trustBundleKind);
    const load = async () => (await bundleClient.list({ fieldSelector })).items;
    return (await this.#trustBundles.get(fieldSelector, knownSinceMs, load)) ?? [];
  }

  runtimeClass(name: string, knownSinceMs: number): Promise<RuntimeClass | undefined> {
    const runtimeClassClient = this.#client.for<RuntimeClass>(runtimeClassKind);
    const load = () => runtimeClassClient.get(undefined, name);
    return this.#runtimeClasses.get(name, knownSinceMs, load);
  }
}
