import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  configMapKind,
  findResourceByName,
  type KindInfo,
  type KubeObject,
  parseManifests,
} from '@kubelab/api';
import { Client, isNotFound } from '@kubelab/client';
import { createHttpsConnection, type Server } from '@kubelab/kubectl';
import type * as Library from 'kubelab';
import { readServerConfig } from '../built-in-kubectl.js';
import { fixtureFiles, widgetDefinition } from './objects.js';

const widgetKind: KindInfo = {
  ...configMapKind,
  group: 'example.com',
  kind: 'Widget',
  listKind: 'WidgetList',
  resource: 'widgets',
};
const kindOf = (name: string) => findResourceByName(name) ?? widgetKind;
const keyOf = ({ kind, metadata }: KubeObject) => `${kind} ${metadata.namespace ?? ''}/${metadata.name}`;
/** The kinds that commands create, besides those of the initial objects. */
const createdKinds = [
  'ResourceQuota',
  'HorizontalPodAutoscaler',
  'ClusterRole',
  'ClusterRoleBinding',
  'PriorityClass',
];

function withDefaultNamespace(object: KubeObject): KubeObject {
  return kindOf(object.kind).namespaced
    ? { ...object, metadata: { namespace: 'default', ...object.metadata } }
    : object;
}

function ignoreMissing(error: unknown): undefined {
  if (!isNotFound(error)) throw error;
}

/**
 * An embedded cluster that can report its changed objects, and undo the changes. This lets the stock and the
 * built-in kubectl run each case from the same state.
 */
export class ResettableCluster {
  readonly cluster: Library.Cluster;
  readonly server: Server;
  readonly directory: string;
  readonly #client: Client;
  readonly #initialManifests: readonly KubeObject[];
  /** The stored objects as of the last reset, with which changes are detected. */
  readonly #baselineObjects = new Map<string, KubeObject>();
  /**
   * The kinds to search for changes. Recently changed kinds come first, so that the search can stop early.
   */
  #kinds: string[];
  #baselineRevision = 0;

  private constructor(cluster: Library.Cluster, manifests: readonly string[]) {
    this.cluster = cluster;
    this.server = readServerConfig(cluster.kubeconfig.path);
    this.directory = join(dirname(cluster.kubeconfig.path), 'files');
    this.#client = new Client(createHttpsConnection(this.server).transport);
    this.#initialManifests = manifests.flatMap((text) => parseManifests(text)).map(withDefaultNamespace);
    this.#kinds = [...new Set([...this.#initialManifests.map(({ kind }) => kind), ...createdKinds])];
    const pems = { 'tls.crt': this.server.tls.certPem, 'tls.key': this.server.tls.keyPem };
    for (const [name, text] of Object.entries({ ...fixtureFiles, ...pems })) {
      mkdirSync(dirname(join(this.directory, name)), { recursive: true });
      writeFileSync(join(this.directory, name), text);
    }
  }

  static async start(
    options: Library.StartOptions,
    manifests: readonly string[],
  ): Promise<ResettableCluster> {
    const { startCluster }: typeof Library = await import(
      new URL('../../../../../dist/library.mjs', import.meta.url).href
    );
    const fixture = new ResettableCluster(
      await startCluster({
        runtime: 'process',
        ...options,
        crds: parseManifests(widgetDefinition),
        readyTimeoutMs: 120_000,
      }),
      manifests,
    );
    for (const kind of fixture.#kinds)
      for (const object of await fixture.#list(kind)) fixture.#baselineObjects.set(keyOf(object), object);
    await fixture.#restoreInitialObjects();
    return fixture;
  }

  /** Applies a manifest with server-side apply, as earlier releases of the built-in kubectl did. */
  async applyLikeOldRelease(text: string): Promise<void> {
    for (const object of parseManifests(text).map(withDefaultNamespace))
      await this.#client
        .for(kindOf(object.kind))
        .patch(object.metadata, 'apply', object, { fieldManager: 'kubelab-kubectl', force: true });
  }

  /** Returns the objects that have changed, with null for those that are gone, and restores them. */
  async reset(): Promise<Record<string, KubeObject | null>> {
    const writeCount = (await this.#currentRevision()) - this.#baselineRevision;
    const changes = new Map<string, KubeObject | null>();
    for (const kind of this.#kinds) {
      // Each write increases the revision, so there cannot be more changed objects than writes.
      if (changes.size >= writeCount) break;
      const currentObjects = new Map((await this.#list(kind)).map((object) => [keyOf(object), object]));
      for (const key of [...currentObjects.keys(), ...this.#baselineObjects.keys()].filter((other) =>
        other.startsWith(`${kind} `),
      )) {
        if (
          currentObjects.get(key)?.metadata.resourceVersion ===
          this.#baselineObjects.get(key)?.metadata.resourceVersion
        )
          continue;
        changes.set(key, currentObjects.get(key) ?? null);
        this.#kinds = [...new Set([kind, ...this.#kinds])];
      }
    }
    const changedUids = [...changes.keys()].map((key) => this.#baselineObjects.get(key)?.metadata.uid);
    const dependents = [...this.#baselineObjects].filter(([, { metadata }]) =>
      metadata.ownerReferences?.some(({ uid }) => changedUids.includes(uid)),
    );
    for (const [key, object] of new Map([...dependents, ...changes])) {
      this.#baselineObjects.delete(key);
      if (object !== null) await this.#remove(object).catch(ignoreMissing);
    }
    if (writeCount > 0) await this.#restoreInitialObjects();
    return Object.fromEntries(changes);
  }

  async #list(kind: string): Promise<KubeObject[]> {
    // List only the ClusterRole or binding named `new`, which the cases create. Listing all bootstrap roles
    // would slow down each case.
    const fieldSelector = kind.startsWith('ClusterRole') ? 'metadata.name=new' : undefined;
    return (await this.#client.for(kindOf(kind)).list({ fieldSelector })).items;
  }

  /** Reads the etcd revision from a list's resourceVersion. Any kind with few objects would do. */
  async #currentRevision(): Promise<number> {
    return Number((await this.#client.for(kindOf('LimitRange')).list()).resourceVersion);
  }

  async #remove(object: KubeObject): Promise<void> {
    const { kind, metadata } = object;
    const client = this.#client.for(kindOf(kind));
    if (kind === 'Namespace') await client.put(metadata, 'finalize', { ...object, spec: { finalizers: [] } });
    if (metadata.finalizers) await client.patch(metadata, 'merge', { metadata: { finalizers: null } });
    await client.delete(metadata, { gracePeriodSeconds: 0, propagationPolicy: 'Background' });
    // The first deletion of a namespace only marks it as terminating.
    if (kind === 'Namespace') await client.delete(metadata);
  }

  async #restoreInitialObjects(): Promise<void> {
    for (const object of this.#initialManifests.filter(
      (initial) => !this.#baselineObjects.has(keyOf(initial)),
    )) {
      const { kind, metadata, status } = object;
      for (const owner of metadata.ownerReferences ?? [])
        owner.uid = this.#baselineObjects.get(`${owner.kind} default/${owner.name}`)?.metadata.uid ?? '';
      const client = this.#client.for(kindOf(kind));
      const createdObject = await client.create(object);
      if (status) await client.put(metadata, 'status', { ...createdObject, status });
      this.#baselineObjects.set(
        keyOf(object),
        status ? await client.get(metadata.namespace, metadata.name) : createdObject,
      );
    }
    this.#baselineRevision = await this.#currentRevision();
  }
}
