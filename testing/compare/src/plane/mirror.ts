import { createInterface } from 'node:readline';
import type { KubeObject } from '@kubelab/api';
import { pathOf } from '@kubelab/e2e/connection';
import type { Api, ServedResource } from './api.js';

type Listener = (object: KubeObject) => void;

/** An in-memory copy of all objects of a control plane, updated by one watch per resource. */
export class Mirror {
  readonly #api: Api;
  /** The objects of each watched resource, by uid. */
  readonly #objectsByResource = new Map<string, Map<string, KubeObject>>();
  readonly #ordinalByUid = new Map<string, number>();
  readonly #listeners = new Set<Listener>();
  #needsDiscovery = true;

  constructor(api: Api) {
    this.#api = api;
  }

  /** The number of objects seen so far, including deleted objects. */
  get seenCount(): number {
    return this.#ordinalByUid.size;
  }

  /** Returns the object's position in the order in which objects were first seen. */
  ordinalOf({ metadata }: KubeObject): number {
    return this.#ordinalByUid.get(metadata.uid ?? '') ?? this.seenCount;
  }

  objects(): KubeObject[] {
    return [...this.#objectsByResource.values()].flatMap((objects) => [...objects.values()]);
  }

  /** Reports each change and deletion until the returned function is called. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Watches resources that are new, or whose watch has ended. */
  async refresh(): Promise<void> {
    if (!this.#needsDiscovery) return;
    this.#needsDiscovery = false;
    // events.k8s.io shows the same Events as the core group.
    const resources = (await this.#api.discover()).filter(
      (kind) => kind.canWatch && kind.group !== 'events.k8s.io',
    );
    // Starts the watches one by one: on a busy machine, a hundred handshakes at once would time out.
    for (const resource of resources) await this.#listAndWatch(resource);
  }

  async #listAndWatch(resource: ServedResource): Promise<void> {
    const key = `${resource.plural}.${resource.group}`;
    if (this.#objectsByResource.has(key)) return;
    const objects = new Map<string, KubeObject>();
    this.#objectsByResource.set(key, objects);
    const forgetResource = () => {
      this.#objectsByResource.delete(key);
      this.#needsDiscovery = true;
    };
    const path = pathOf(resource);
    // Listing a custom resource fails if its CRD was deleted, is still loading, or has a failing conversion
    // webhook. The next refresh retries.
    const list = await this.#api.sendOrThrow<KubeObject & { items: KubeObject[] }>(
      { path },
      [404, 429, 500, 503],
    );
    if (list === undefined) return forgetResource();
    const { apiVersion, kind } = resource;
    for (const item of list.items) this.#applyEvent(objects, 'ADDED', { ...item, apiVersion, kind });
    this.#watch(objects, path, list.metadata.resourceVersion).then(forgetResource, forgetResource);
  }

  async #watch(objects: Map<string, KubeObject>, path: string, resourceVersion?: string): Promise<void> {
    const input = await this.#api.connection.watch(path, { resourceVersion, timeoutSeconds: 86_400 });
    for await (const line of createInterface({ input })) {
      const { type, object }: { type: string; object: KubeObject } = JSON.parse(line);
      if (input.statusCode === 200 && type !== 'ERROR') this.#applyEvent(objects, type, object);
    }
  }

  #applyEvent(objects: Map<string, KubeObject>, type: string, object: KubeObject): void {
    const { uid = '' } = object.metadata;
    if (!this.#ordinalByUid.has(uid)) this.#ordinalByUid.set(uid, this.seenCount);
    if (type === 'DELETED') objects.delete(uid);
    else objects.set(uid, object);
    if (object.kind === 'CustomResourceDefinition') this.#needsDiscovery = true;
    for (const listener of this.#listeners) listener(object);
  }
}
