import {
  type EndpointSlice,
  type KindInfo,
  type KubeObject,
  type Namespace,
  type NetworkPolicy,
  type Node,
  namespaceKind,
  networkPolicyKind,
  nodeKind,
  type Pod,
  podKind,
} from '@kubelab/api';
import { PolicyIndex } from './policy-index.js';

/** An up-to-date local copy of all objects of one kind. `Informer` of packages/client implements it. */
export interface ObjectCache<T> {
  /** True after the first list. */
  readonly synced: boolean;
  readonly size: number;
  list(): T[];
  /** Calls back for all existing objects, then for changes. */
  addHandlers(handlers: { changed?(object: T, oldObject: T | undefined): void; deleted?(): void }): void;
  whenSynced(): Promise<void>;
  start(): void;
  stop(): void;
}

export interface PolicyFeedOptions {
  /** Creates the cache for a kind, without starting it. */
  readonly createCache: <T extends KubeObject>(kind: KindInfo) => ObjectCache<T>;
  /**
   * The endpoints of the cluster's components (see `PolicyInputs`). The caller starts and stops this cache.
   */
  readonly slices: ObjectCache<EndpointSlice>;
  /** Whether nodes() is needed. */
  readonly watchesNodes: boolean;
}

/**
 * Watches the objects that NetworkPolicies depend on. Pods, namespaces and nodes are watched only once a
 * NetworkPolicy exists, because most clusters have none.
 */
export class PolicyFeed {
  readonly #policies: ObjectCache<NetworkPolicy>;
  readonly #pods: ObjectCache<Pod>;
  readonly #namespaces: ObjectCache<Namespace>;
  readonly #nodes: ObjectCache<Node> | undefined;
  readonly #slices: ObjectCache<EndpointSlice>;
  readonly #listeners: (() => void)[] = [];
  #index: PolicyIndex | undefined;
  #lazyCachesStarted = false;

  constructor({ createCache, slices, watchesNodes }: PolicyFeedOptions) {
    this.#policies = createCache<NetworkPolicy>(networkPolicyKind);
    this.#pods = createCache<Pod>(podKind);
    this.#namespaces = createCache<Namespace>(namespaceKind);
    this.#nodes = watchesNodes ? createCache<Node>(nodeKind) : undefined;
    this.#slices = slices;
    const invalidate = () => this.#invalidate();
    this.#policies.addHandlers({ changed: () => this.#startLazyCaches() });
    for (const cache of [this.#policies, this.#pods, this.#namespaces, slices])
      cache.addHandlers({ changed: invalidate, deleted: invalidate });
    this.#nodes?.addHandlers({
      changed: (node, oldObject) => {
        if (JSON.stringify(node.status?.addresses) !== JSON.stringify(oldObject?.status?.addresses))
          invalidate();
      },
      deleted: invalidate,
    });
  }

  start(): void {
    this.#policies.start();
  }

  stop(): void {
    for (const cache of [this.#policies, ...this.#lazyCaches]) cache.stop();
  }

  /** Resolves when the policies, and the objects that they need, have been listed. */
  async whenSynced(): Promise<void> {
    await this.#policies.whenSynced();
    if (this.hasPolicies) await Promise.all(this.#lazyCaches.map((cache) => cache.whenSynced()));
  }

  /** False until the policies, and the objects that they need, have been listed. */
  get synced(): boolean {
    return this.#policies.synced && (!this.hasPolicies || this.#lazyCaches.every(({ synced }) => synced));
  }

  get hasPolicies(): boolean {
    return this.#policies.size > 0;
  }

  /**
   * All nodes. The list is empty until the first policy appears, and always empty unless `watchesNodes` is
   * set.
   */
  nodes(): readonly Node[] {
    return this.#nodes?.list() ?? [];
  }

  /** Calls the listener after each change. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the policies with their pods. Undefined if there is no policy, or while `synced` is false. */
  currentIndex(): PolicyIndex | undefined {
    if (!this.hasPolicies || !this.synced) return undefined;
    this.#index ??= new PolicyIndex({
      policies: this.#policies.list(),
      pods: this.#pods.list(),
      namespaces: this.#namespaces.list(),
      slices: this.#slices.list(),
    });
    return this.#index;
  }

  /** The caches that start only when the first NetworkPolicy appears. */
  get #lazyCaches() {
    const nodes = this.#nodes === undefined ? [] : [this.#nodes];
    return [this.#pods, this.#namespaces, ...nodes];
  }

  #invalidate(): void {
    this.#index = undefined;
    for (const listener of this.#listeners) listener();
  }

  #startLazyCaches(): void {
    if (this.#lazyCachesStarted) return;
    this.#lazyCachesStarted = true;
    for (const cache of this.#lazyCaches) {
      cache.start();
      void cache.whenSynced().then(() => this.#invalidate());
    }
  }
}
