import { ApiError, type KindInfo, type KubeObject, knownKind, podKind } from '@kubelab/api';
import { keyOf, resourceOf } from '@kubelab/checker/objects';
import type { Client, KindClient } from '@kubelab/client';
import type { Simulation, World } from '@kubelab/world';
import { apiservers } from '../kubernetes/control-plane.js';
import type { EtcdMirror } from '../kubernetes/etcd-mirror.js';
import type { SimulatedCluster } from '../kubernetes/simulated-cluster.js';

const retryDelayMs = 500;
const requestOptions = { deadlineMs: 5_000 };
const manifestDirectory = '/manifests';

/** Selects an object. A manifest will do. */
export type Reference = Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>;

/** Custom kinds are derived from ConfigMap: they are namespaced, and their plural adds an s. */
function kindOf({ apiVersion, kind }: Reference): KindInfo {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  if (group !== 'example.com') return knownKind(group, version, kind);
  return { ...knownKind('', 'v1', 'ConfigMap'), group, version, kind, resource: `${kind.toLowerCase()}s` };
}

export function objectKeyOf(object: Reference): string {
  const { namespace = '', name } = object.metadata;
  return keyOf({ resource: resourceOf(kindOf(object)), namespace, name });
}

function evict(
  client: Client,
  { name, namespace }: Reference['metadata'],
  deleteOptions: object,
): Promise<unknown> {
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions,
  };
  return client.for(podKind).post({ namespace, name }, 'eviction', eviction, requestOptions);
}

/**
 * The user who performs an operation. Requests are repeated until the apiserver accepts or refuses them, and
 * waits have no limit, so the order of the user's actions is the same with and without faults.
 */
export class OperationUser {
  /** The uids of the objects that the user has deleted or evicted. */
  readonly deletedUids = new Set<string>();
  /** The nodes that the user has turned off, at present or earlier. */
  readonly disturbedNodes = new Set<string>();
  /** The nodes that are turned off now. */
  readonly stoppedNodes = new Set<string>();
  /** The objects that the user has created, as they were sent, by key. */
  readonly manifests = new Map<string, KubeObject>();
  readonly objects: EtcdMirror;
  readonly #simulation: Simulation;
  readonly #cluster: SimulatedCluster;
  readonly #world: World;
  readonly #client: Client;
  readonly #waiters = new Set<() => void>();

  constructor(simulation: Simulation, cluster: SimulatedCluster, objects: EtcdMirror) {
    this.#simulation = simulation;
    this.#cluster = cluster;
    this.objects = objects;
    ({ world: this.#world, client: this.#client } = cluster.adminClient('person'));
    objects.onChange(() => {
      for (const check of this.#waiters) check();
    });
  }

  get nowMs(): number {
    return this.#world.clock.nowMs();
  }

  sleep(ms: number): Promise<void> {
    return this.#world.timers.sleep(ms);
  }

  /** Resolves to the first truthy result. `find` is called after every change in the store. */
  waitFor<T>(find: (objects: EtcdMirror) => T | undefined | false): Promise<T> {
    return new Promise((resolve) => {
      const check = () => {
        const result = find(this.objects);
        if (result === undefined || result === false) return;
        this.#waiters.delete(check);
        resolve(result);
      };
      this.#waiters.add(check);
      check();
    });
  }

  /** Creates the objects in order. An object may be refused until an earlier one has taken effect. */
  async create(...manifests: readonly KubeObject[]): Promise<void> {
    for (const manifest of manifests) {
      this.manifests.set(objectKeyOf(manifest), manifest);
      const create = () => this.#clientFor(manifest).create(manifest, requestOptions);
      await this.#retry(create, { accepted: ['AlreadyExists'], repeated: ['Forbidden', 'NotFound'] });
    }
  }

  tryCreate(manifest: KubeObject, apiserver: 0 | 1): Promise<void> {
    return this.#sendOnce(apiserver, (client) =>
      client.for(kindOf(manifest)).create(manifest, requestOptions),
    );
  }

  tryEvict(pod: Reference, apiserver: 0 | 1): Promise<void> {
    return this.#sendOnce(apiserver, (client) => evict(client, pod.metadata, {}));
  }

  /** Creates an object whose creationTimestamp is `ageMs` in the past. */
  async createAged(manifest: KubeObject, ageMs: number): Promise<void> {
    for (const { host } of apiservers) this.#simulation.skewClock(host, -ageMs);
    await this.#clientFor(manifest).create(manifest);
    for (const { host } of apiservers) this.#simulation.skewClock(host, 0);
  }

  /** Returns the stored object, once it exists. */
  get<T extends KubeObject>({ kind, metadata }: Reference): Promise<T> {
    return this.waitFor((objects) =>
      objects
        .list<T>(kind)
        .find(
          ({ metadata: { name, namespace } }) => name === metadata.name && namespace === metadata.namespace,
        ),
    );
  }

  /** Sends a strategic merge patch, or a merge patch for a custom object. */
  async patch(object: Reference, patch: object, subresource?: string): Promise<void> {
    const target = { ...object.metadata, ...(subresource !== undefined && { subresource }) };
    const type = kindOf(object).group === 'example.com' ? 'merge' : 'strategic';
    await this.#retry(() => this.#clientFor(object).patch(target, type, patch, requestOptions), {});
  }

  async delete(
    object: Reference,
    options: { readonly propagationPolicy?: 'Foreground' | 'Orphan'; readonly gracePeriodSeconds?: 0 } = {},
  ): Promise<void> {
    const preconditions = await this.#announceDeletion(object);
    const deleteOptions = { propagationPolicy: 'Background', preconditions, ...options };
    const remove = () => this.#clientFor(object).delete(object.metadata, deleteOptions, requestOptions);
    await this.#retry(remove, { accepted: ['NotFound', 'Conflict'] });
  }

  /** Repeats the eviction while a PodDisruptionBudget forbids it. */
  async evict(pod: Reference): Promise<void> {
    const deleteOptions = { preconditions: await this.#announceDeletion(pod) };
    await this.#retry(() => evict(this.#client, pod.metadata, deleteOptions), { accepted: ['NotFound'] });
  }

  /**
   * Deletes the object without a grace period, and creates it again as it was at first. If a controller
   * created it, that controller has to replace it. Returns the new object.
   */
  async recreate(key: string): Promise<KubeObject | undefined> {
    const manifest = this.manifests.get(key);
    const stored = this.objects.all().find((object) => objectKeyOf(object) === key);
    if (stored !== undefined) {
      await this.delete(stored, { gracePeriodSeconds: 0 });
      const { uid } = stored.metadata;
      await this.waitFor((objects) =>
        objects.list(stored.kind).every(({ metadata }) => metadata.uid !== uid),
      );
    }
    if (manifest !== undefined) await this.create(manifest);
    const reference = manifest ?? stored;
    return reference && this.get(reference);
  }

  addNode(): void {
    this.#cluster.restart(this.#cluster.addNode());
  }

  /** With `wholeNode`, the containers stop too. */
  async stopNode(name: string, { wholeNode = true } = {}): Promise<void> {
    this.disturbedNodes.add(name);
    this.stoppedNodes.add(name);
    this.#cluster.crash(name);
    if (wholeNode) await this.#cluster.machines.get(name)?.killContainers();
  }

  startNode(name: string): void {
    this.stoppedNodes.delete(name);
    if (!this.#simulation.isUp(name)) this.#cluster.restart(name);
  }

  /** Restarts the node's kubelet with a folder for static pods. */
  enableStaticPods(name: string): void {
    const machine = this.#cluster.machines.get(name);
    if (machine !== undefined) machine.manifestDirectory = manifestDirectory;
    this.#cluster.crash(name);
    this.#cluster.restart(name);
  }

  setStaticPods(node: string, pods: readonly KubeObject[]): void {
    const encoder = new TextEncoder();
    const files = pods.map(
      (pod) =>
        [`${manifestDirectory}/${pod.metadata.name}.json`, encoder.encode(JSON.stringify(pod))] as const,
    );
    this.#simulation.files(node).replaceFolder(manifestDirectory, new Map(files));
  }

  /** Sends one request to one apiserver, and accepts any response. */
  async #sendOnce(apiserver: 0 | 1, send: (client: Client) => Promise<unknown>): Promise<void> {
    const { client } = this.#cluster.adminClient('person', apiservers.slice(apiserver, apiserver + 1));
    try {
      await send(client);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
    await client.transport.close();
  }

  #clientFor(object: Reference): KindClient<KubeObject> {
    return this.#client.for(kindOf(object));
  }

  async #announceDeletion(object: Reference): Promise<{ uid: string }> {
    const uid = object.metadata.uid ?? (await this.get(object)).metadata.uid ?? '';
    this.deletedUids.add(uid);
    return { uid };
  }

  /** Repeats the request after a server error, a conflict, or an error whose reason is in `repeated`. */
  async #retry(
    send: () => Promise<unknown>,
    {
      accepted = [],
      repeated = [],
    }: { readonly accepted?: readonly string[]; readonly repeated?: readonly string[] },
  ): Promise<void> {
    for (;;) {
      try {
        await send();
        return;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const { code } = error;
        // The response for a kind that is not served yet is not a Status.
        const reason = code === 404 ? 'NotFound' : (error.reason ?? '');
        if (accepted.includes(reason)) return;
        if (code < 500 && code !== 429 && code !== 409 && !repeated.includes(reason)) throw error;
      }
      await this.sleep(retryDelayMs);
    }
  }
}
