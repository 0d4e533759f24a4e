import {
  type APIService,
  ApiError,
  apiError,
  type ConfigMap,
  configMapKind,
  crdKind,
  type EndpointSlice,
  endpointSliceKind,
  type KindInfo,
  type KubeObject,
  type Service,
  serviceKind,
} from '@kubelab/api';
import { type ReconcileResult, runWorkers, WorkQueue } from '@kubelab/client';
import { newTraceparent } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { apiServiceKind } from '../admission/kinds.js';
import type { CustomResources } from '../crd/custom-resources.js';
import { compareVersions } from '../crd/version-order.js';
import type { ClusterDialer } from '../endpoints/cluster-dialer.js';
import type { RemoteVersion } from '../endpoints/discovery.js';
import { connectToService } from '../endpoints/subresources/proxy.js';
import type { ApiObjects } from '../objects/api-objects.js';
import type { CustomDocuments } from '../openapi/documents.js';
import type { GroupVersion } from '../request/group-version.js';
import { serverScope } from '../request/scope.js';
import { followCache } from '../storage/follow-cache.js';
import { objectKeyText } from '../storage/keys.js';
import {
  type Availability,
  availableLocally,
  checkService,
  checksPassed,
  defaultPort,
  isAvailable,
  withAvailability,
} from './availability.js';
import { Extension } from './extension.js';
import { withExtensions } from './extension-documents.js';
import { type DialedEndpoint, ExtensionServer } from './extension-server.adapter.js';
import { mergeAuthenticationData } from './front-proxy.js';
import {
  apiServiceName,
  automanagedLabel,
  buildLocalApiServices,
  customPriority,
  isBuiltIn,
} from './local-services.js';

/** Extension servers are checked this often even if nothing changes, like in kube-aggregator. */
const recheckIntervalMs = 30_000;
const authConfigMapSyncMs = 60_000;
/** Debounce delay between a CRD change and the registration of its APIService. */
const registerDelayMs = 200;
const workers = 4;

/** Special queue keys. They cannot collide with names of APIServices, which contain a dot. */
const authConfigMapKey = 'trust';
const registerKey = 'register';

const authConfigMapRef = {
  kind: configMapKind,
  namespace: 'kube-system',
  name: 'extension-apiserver-authentication',
};

export interface ApiServicesDependencies {
  readonly context: WireContext;
  /** This server's certificate, for connections to kubelets. Its CA signs the certificates of users. */
  readonly tls: TlsMaterial;
  readonly clientCaPem: string;
  readonly frontProxy: TlsMaterial;
  readonly apiObjects: ApiObjects;
  /** The CRDs that this server serves. */
  readonly custom: CustomResources;
  readonly dial: ClusterDialer;
}

/**
 * Does the work of kube-aggregator: it finds the extension server for a request, checks whether these servers
 * are available, registers APIServices for the local API groups, and publishes the
 * extension-apiserver-authentication ConfigMap.
 */
export class ApiServices {
  readonly #dependencies: ApiServicesDependencies;
  readonly #queue: WorkQueue;
  /** The APIs of extension servers, keyed by APIService name. */
  readonly #extensions = new Map<string, Extension>();
  #unsubscribes: (() => void)[] = [];
  #synced = false;
  #mayPublish = false;
  #documentCache: { readonly custom: CustomDocuments; readonly all: CustomDocuments } | undefined;

  constructor(dependencies: ApiServicesDependencies) {
    this.#dependencies = dependencies;
    this.#queue = new WorkQueue(dependencies.context.world);
  }

  /**
   * True once the APIServices have been read. Before that, requests for their
   * groups would get 404.
   */
  get synced(): boolean {
    return this.#synced;
  }

  start(): void {
    const { log } = this.#dependencies.context.telemetry;
    const { world } = this.#dependencies.context;
    const follow = (kind: KindInfo, onChange: (object: KubeObject | undefined) => void) =>
      followCache(world, this.#dependencies.apiObjects.storage.cache(kind), onChange);
    this.#unsubscribes = [
      follow(apiServiceKind, () => this.#sync()),
      follow(serviceKind, (object) =>
        this.#onServiceChange(object?.metadata.namespace, object?.metadata.name),
      ),
      follow(endpointSliceKind, (object) => {
        const { namespace, labels } = object?.metadata ?? {};
        this.#onServiceChange(namespace, labels?.['kubernetes.io/service-name']);
      }),
      follow(crdKind, () => this.#queue.addAfter(registerKey, registerDelayMs)),
    ];
    void runWorkers(this.#queue, (key) => this.#reconcile(key), { workers, log, name: 'apiservices' });
  }

  /**
   * Starts writing the local APIServices and the authentication ConfigMap. The system namespaces must already
   * exist.
   */
  startPublishing(): void {
    this.#mayPublish = true;
    this.#queue.add(authConfigMapKey);
    this.#queue.add(registerKey);
  }

  stop(): void {
    this.#queue.stop();
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
    for (const { server } of this.#extensions.values()) server.close();
  }

  /**
   * Returns the server to which an APIService delegates the path, or undefined if this server handles the
   * path.
   */
  find(path: string): Extension | undefined {
    if (this.#extensions.size === 0) return undefined;
    const [, root, group, version] = path.split('/');
    return root === 'apis' ? this.#extensions.get(`${version}.${group}`) : undefined;
  }

  /**
   * Adds the groups of extension servers to those that this server serves, in the order of their priorities.
   */
  discoveryVersions(servedVersions: readonly GroupVersion[]): readonly (GroupVersion | RemoteVersion)[] {
    if (this.#extensions.size === 0) return servedVersions;
    const remoteVersions = [...this.#extensions.values()].map(({ apiService, resources }) => {
      const {
        group = '',
        version = '',
        groupPriorityMinimum = 0,
        versionPriority = 0,
      } = apiService.spec ?? {};
      const isStale = !isAvailable(apiService) || resources === undefined;
      return { group, version, isStale, resources: resources ?? [], groupPriorityMinimum, versionPriority };
    });
    remoteVersions.sort(
      (a, b) =>
        b.groupPriorityMinimum - a.groupPriorityMinimum ||
        (a.group < b.group ? -1 : a.group > b.group ? 1 : 0) ||
        b.versionPriority - a.versionPriority ||
        compareVersions(a.version, b.version),
    );
    const localVersions = servedVersions.filter(
      ({ group, version }) => !this.#extensions.has(`${version}.${group}`),
    );
    const isBuiltInVersion = ({ group, version }: GroupVersion) => isBuiltIn(`${version}.${group}`);
    const outranksCrds = (groupVersion: (typeof remoteVersions)[number]) =>
      groupVersion.groupPriorityMinimum > customPriority.group;
    return [
      ...localVersions.filter(isBuiltInVersion),
      ...remoteVersions.filter(outranksCrds),
      ...localVersions.filter((groupVersion) => !isBuiltInVersion(groupVersion)),
      ...remoteVersions.filter((groupVersion) => !outranksCrds(groupVersion)),
    ];
  }

  /** Adds the OpenAPI documents of available extension servers. */
  mergeDocuments(custom: CustomDocuments): CustomDocuments {
    if (this.#extensions.size === 0) return custom;
    if (this.#documentCache?.custom === custom) return this.#documentCache.all;
    const documentEntries = [...this.#extensions.values()].flatMap(({ path, documents }) =>
      documents === undefined ? [] : [[path.slice(1), documents] as const],
    );
    const all = documentEntries.length === 0 ? custom : withExtensions(custom, new Map(documentEntries));
    this.#documentCache = { custom, all };
    return all;
  }

  /** Updates `#extensions` to match the cached APIServices. */
  #sync(): void {
    const all = this.#dependencies.apiObjects.storage.cache(apiServiceKind).all();
    const apiServicesByName = new Map(all.map(({ object }) => [object.metadata.name, object as APIService]));
    for (const [name, { server, apiService }] of this.#extensions)
      if (connectionKey(apiServicesByName.get(name)) !== connectionKey(apiService)) {
        server.close();
        this.#extensions.delete(name);
        this.#documentCache = undefined;
      }
    for (const [name, apiService] of apiServicesByName) {
      const existingExtension = this.#extensions.get(name);
      if (existingExtension !== undefined) {
        existingExtension.apiService = apiService;
        continue;
      }
      const isRemote = apiService.spec?.service !== undefined && !isBuiltIn(name);
      if (isRemote) this.#extensions.set(name, new Extension(apiService, this.#createServer(apiService)));
      if (
        isRemote ||
        (apiService.status?.conditions ?? []).every(({ reason }) => reason !== availableLocally.reason)
      )
        this.#queue.add(name);
    }
    if (this.#synced) this.#queue.addAfter(registerKey, registerDelayMs);
    this.#synced = true;
  }

  #onServiceChange(namespace: string | undefined, name: string | undefined): void {
    for (const [key, { apiService }] of this.#extensions) {
      const { service } = apiService.spec ?? {};
      if (service?.namespace === namespace && service?.name === name) this.#queue.add(key);
    }
  }

  #createServer(apiService: APIService): ExtensionServer {
    const { service, caBundle, insecureSkipTLSVerify = false } = apiService.spec ?? {};
    const { name = '', namespace = '', port = defaultPort } = service ?? {};
    return new ExtensionServer({
      world: this.#dependencies.context.world,
      frontProxy: this.#dependencies.frontProxy,
      serverName: `${name}.${namespace}.svc`,
      caPem: caBundle === undefined ? undefined : Buffer.from(caBundle, 'base64').toString('utf8'),
      insecureSkipTlsVerify: insecureSkipTLSVerify,
      dial: () => this.#dial(namespace, name, port),
    });
  }

  /** Connects through the kubelet of an endpoint's pod, so the apiserver's machine needs no kube-proxy. */
  async #dial(namespace: string, name: string, port: number): Promise<DialedEndpoint> {
    const { context, tls, apiObjects, dial } = this.#dependencies;
    const { world } = context;
    const { spec } = this.#getCached<Service>(serviceKind, namespace, name) ?? {};
    if (spec?.type === 'ExternalName') return dial({ host: spec.externalName ?? '', port });
    // Uses a signal that never aborts, because the connection outlives the request for which it is opened.
    const call = { signal: new AbortController().signal, trace: newTraceparent(world.random) };
    const target = await connectToService(
      { apiObjects, namespace, world, call },
      { name, port: String(port) },
      context,
      tls,
    );
    return target.stream === undefined ? dial(target) : target;
  }

  #getCached<T extends KubeObject>(kind: KindInfo, namespace: string, name: string): T | undefined {
    const cacheEntry = this.#dependencies.apiObjects.storage
      .cache(kind)
      .get(objectKeyText(kind, namespace, name));
    return cacheEntry?.object as T | undefined;
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    if (key === authConfigMapKey) {
      await this.#publishAuthConfigMap();
      return { requeueAfterMs: authConfigMapSyncMs };
    }
    if (key === registerKey) return this.#mayPublish ? this.#register() : undefined;
    const extension = this.#extensions.get(key);
    if (extension !== undefined) return this.#checkAvailability(key, extension);
    const localApiService = this.#getCached<APIService>(apiServiceKind, '', key);
    if (localApiService !== undefined) await this.#updateAvailability(localApiService, availableLocally);
    return undefined;
  }

  async #checkAvailability(name: string, extension: Extension): Promise<ReconcileResult> {
    const { service } = extension.apiService.spec ?? {};
    const [namespace = '', serviceName = ''] = [service?.namespace, service?.name];
    const { storage } = this.#dependencies.apiObjects;
    // Wait for the caches. Right after the start, an existing Service may still be missing from them.
    for (const kind of [serviceKind, endpointSliceKind]) await storage.cache(kind).waitForRevision(0);
    const slices = storage
      .cache(endpointSliceKind)
      .list(namespace)
      .map(({ object }) => object as EndpointSlice)
      .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === serviceName);
    const backingService = this.#getCached<Service>(serviceKind, namespace, serviceName);
    const failure =
      checkService(extension.apiService, backingService, slices) ?? (await this.#checkDiscovery(extension));
    // The APIService was deleted or changed meanwhile.
    if (this.#extensions.get(name) !== extension) return {};
    await this.#updateAvailability(extension.apiService, failure ?? checksPassed);
    if (failure?.reason === 'FailedDiscoveryCheck') throw apiError('ServiceUnavailable', failure.message);
    return { requeueAfterMs: recheckIntervalMs };
  }

  async #checkDiscovery(extension: Extension): Promise<Availability | undefined> {
    try {
      await extension.readResources();
    } catch (error) {
      const message = messageOf(error);
      return { status: 'False', reason: 'FailedDiscoveryCheck', message };
    }
    if (await extension.readDocuments(this.#dependencies.context.world.clock.monotonicMs()))
      this.#documentCache = undefined;
    return undefined;
  }

  /** Updates the APIService's Available condition if it has changed. */
  async #updateAvailability(apiService: APIService, availability: Availability): Promise<void> {
    const { world } = this.#dependencies.context;
    const condition = (apiService.status?.conditions ?? []).find(({ type }) => type === 'Available');
    const isSame = (['status', 'reason', 'message'] as const).every(
      (key) => condition?.[key] === availability[key],
    );
    if (isSame) return;
    const ref = { kind: apiServiceKind, namespace: '', name: apiService.metadata.name };
    await this.#dependencies.apiObjects.mutate(serverScope(world), ref, 'status', (object) => {
      const conditions = withAvailability(object as APIService, availability, world.clock.nowMs());
      Reflect.set(object, 'status', { ...(object as APIService).status, conditions });
    });
  }

  async #publishAuthConfigMap(): Promise<void> {
    const { apiObjects, clientCaPem, frontProxy, context } = this.#dependencies;
    const { world } = context;
    const { kind, namespace, name } = authConfigMapRef;
    const localCredentials = { clientCaPem, frontProxy };
    const existingConfigMap = await apiObjects.storage.get(kind, namespace, name);
    const dataOf = (object: KubeObject | undefined) =>
      mergeAuthenticationData(
        (object as ConfigMap | undefined)?.data ?? {},
        localCredentials,
        world.clock.nowMs(),
      );
    if (existingConfigMap === undefined) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: dataOf(undefined) };
      await apiObjects.create(serverScope(world), kind, namespace, object);
      return;
    }
    await apiObjects.mutate(serverScope(world), authConfigMapRef, '', (object) => {
      Reflect.set(object, 'data', dataOf(object));
    });
  }

  /**
   * Creates the APIServices of all groups that this server serves, and deletes those of removed CRDs.
   */
  async #register(): Promise<undefined> {
    const { apiObjects, custom, context } = this.#dependencies;
    const scope = serverScope(context.world);
    const cache = apiObjects.storage.cache(apiServiceKind);
    await cache.waitForRevision(0);
    const registeredNames = new Set(cache.all().map(({ object }) => object.metadata.name));
    const missingApiServices = buildLocalApiServices(custom.groupVersions()).filter(
      ({ metadata }) => !registeredNames.has(metadata.name),
    );
    const creations = missingApiServices.map((apiService) =>
      apiObjects.create(scope, apiServiceKind, '', apiService),
    );
    for (const outcome of await Promise.allSettled(creations))
      if (outcome.status === 'rejected' && !hasReason(outcome.reason, 'AlreadyExists')) throw outcome.reason;
    const isAutoManaged = ({ metadata }: KubeObject) => metadata.labels?.[automanagedLabel] === 'true';
    const findObsolete = () => {
      const servedNames = new Set(custom.groupVersions().map(apiServiceName));
      return cache
        .all()
        .filter(({ object }) => isAutoManaged(object) && !servedNames.has(object.metadata.name));
    };
    if (findObsolete().length === 0) return undefined;
    // Catches up before deleting: another apiserver may have registered a CRD that this one has not
    // seen yet.
    await apiObjects.storage.consistentCache(crdKind);
    for (const { object } of findObsolete()) {
      const ref = { kind: apiServiceKind, namespace: '', name: object.metadata.name };
      await apiObjects.delete(scope, ref, {}).catch((error: unknown) => {
        if (!hasReason(error, 'NotFound')) throw error;
      });
    }
    return undefined;
  }
}

function hasReason(error: unknown, reason: string): boolean {
  return error instanceof ApiError && error.reason === reason;
}

/** When this key changes, the client of the extension server must be recreated. */
function connectionKey(apiService: APIService | undefined): string {
  return apiService === undefined ? '' : JSON.stringify([apiService.metadata.uid, apiService.spec]);
}
