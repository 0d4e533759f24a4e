import {
  ApiError,
  clusterRoleBindingKind,
  clusterRoleKind,
  type Event,
  eventKind,
  type KubeObject,
  minorOf,
  namespaceKind,
  roleBindingKind,
  roleKind,
  serviceKind,
  timestamp,
} from '@kubelab/api';
import { StoreError } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import { type Address, NewerFormatError, type Timer, type World } from '@kubelab/world';
import { serviceCidrKind } from '../admission/kinds.js';
import { systemNamespaces } from '../admission/plugins/namespace-lifecycle.js';
import {
  bootstrapBindings,
  bootstrapNamespaceBindings,
  bootstrapNamespaceRoles,
  bootstrapRoles,
} from '../auth/bootstrap.js';
import { objectKeyText } from '../storage/keys.js';
import { DowngradeError, ensureStoreFormat } from '../storage/store-format.js';
import { type StoredObject, UndecodableError } from '../storage/stored-object.js';
import type { ApiObjects } from './api-objects.js';
import { ApiserverEndpoints } from './apiserver-endpoints.js';
import { applyStatus } from './apply-status.js';
import {
  type DesiredObjects,
  defaultServiceCidr,
  defaultStorageClass,
  flowControlObjects,
  objectsForPods,
  serviceCidrReadyStatus,
  systemPriorityClasses,
} from './bootstrap-objects.js';
import { Compactor } from './compactor.js';
import { removeLegacySystemObjects } from './legacy-system-objects.js';
import { SystemObjects } from './system-objects.js';

const namespaceObjects: DesiredObjects = systemNamespaces.map((name) => [
  namespaceKind,
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
]);
/** How long to wait for the instance that initialized the store. That instance may have exited. */
const initializerWaitMs = 2_000;
const initializerPollMs = 20;
/** For this long after startup, components' requests may be delayed until the default RBAC roles exist. */
const rolesWaitMs = 5_000;
const heartbeatIntervalMs = 5_000;
const eventTtlMs = 3_600_000;
const pruneEveryMs = 60_000;
const flowControlEveryMs = 60_000;

/**
 * The objects that a cluster gets beyond those of kube-apiserver: the `roles` of kubelab's components, or
 * `all`, which adds a StorageClass, a RuntimeClass and the service accounts of the system namespaces.
 */
export type ExtraObjects = 'none' | 'roles' | 'all';

export interface BootstrapDependencies {
  readonly extraObjects: ExtraObjects;
  readonly world: World;
  readonly apiObjects: ApiObjects;
  readonly log: Logger;
  readonly name: string;
  readonly advertise: Address;
  /** The ClusterIP of the `kubernetes` Service. */
  readonly serviceAddress: string;
  /** The CIDRs from which Services get their ClusterIPs. */
  readonly serviceCidrs: readonly string[];
  /** Interval for the compaction of the store's history. 0 if something else compacts it. */
  readonly compactionIntervalMs: number;
  /** Called once the system namespaces and roles exist. */
  readonly onCreated: () => void;
}

/**
 * The background work of apiservers: system namespaces, roles, the Service `kubernetes`, and the removal of
 * old events and revisions. Any number of instances may run it at the same time.
 */
export class Bootstrap {
  readonly #dependencies: BootstrapDependencies;
  readonly #systemObjects: SystemObjects;
  readonly #endpoints: ApiserverEndpoints;
  /** Caches when each Event last occurred, to avoid decoding all Events every minute. */
  readonly #eventSeenAtMs = new WeakMap<StoredObject, number>();
  readonly #timers: Timer[] = [];
  #stopped = false;
  #isReady = false;
  #storeResponds = false;
  /** True if this apiserver was the first to use the store. */
  #initializedStore = false;
  #readyWait: Promise<void> | undefined;
  #endReadyWait: () => void = () => undefined;
  #reportIncompatible: (error: Error) => void = () => undefined;
  /** Resolves if a newer kubelab or Kubernetes has written to the store, so this server must stop writing. */
  readonly incompatibleStore = new Promise<Error>((resolve) => {
    this.#reportIncompatible = resolve;
  });

  constructor(dependencies: BootstrapDependencies) {
    this.#dependencies = dependencies;
    this.#systemObjects = new SystemObjects(dependencies);
    this.#endpoints = new ApiserverEndpoints(dependencies, this.#systemObjects);
  }

  /**
   * True once the namespaces and roles exist and the caches that admission and
   * authorization use contain them.
   */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Whether the store responded to the last request. */
  get storeResponds(): boolean {
    return this.#storeResponds;
  }

  /** Resolves when `isReady` becomes true, or after rolesWaitMs. Undefined from then on. */
  get readyWait(): Promise<void> | undefined {
    return this.#readyWait;
  }

  start(): void {
    this.#readyWait = new Promise((resolve) => {
      this.#endReadyWait = () => {
        this.#readyWait = undefined;
        resolve();
      };
    });
    this.#timers.push(this.#dependencies.world.timers.setTimeout(this.#endReadyWait, rolesWaitMs));
    void this.#initialize();
    this.#runEvery(heartbeatIntervalMs, () => this.#endpoints.heartbeat().then(() => this.#restoreDeleted()));
    this.#runEvery(flowControlEveryMs, () => this.#resetFlowControl());
    this.#runEvery(pruneEveryMs, () => this.#pruneEvents());
    const { world, apiObjects, compactionIntervalMs } = this.#dependencies;
    if (compactionIntervalMs > 0) {
      const compactor = new Compactor(world, apiObjects.storage, compactionIntervalMs);
      this.#runEvery(compactor.checkEveryMs, () => compactor.compactIfDue());
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#endReadyWait();
    // Announce the exit, so that other instances remove this apiserver's endpoint now instead of after its
    // timeout.
    await this.#runLoggingErrors('leave', () => this.#endpoints.deregister());
  }

  /** Removes another apiserver from the endpoints of the Service `kubernetes`. */
  async removeEndpoint(address: Address): Promise<void> {
    if (this.#isReady && !this.#stopped)
      await this.#runLoggingErrors('instances', () => this.#endpoints.remove(address));
  }

  #runEvery(periodMs: number, work: () => Promise<void>): void {
    let isRunning = false;
    const runWithRetry = async () => {
      await this.#runLoggingErrors('upkeep', work);
      // A broken connection fails a write immediately. The apiserver would be unready until the next period.
      if (!this.#storeResponds && !this.#stopped) await this.#runLoggingErrors('upkeep', work);
    };
    const tick = () => {
      if (isRunning || !this.#isReady) return;
      isRunning = true;
      void runWithRetry().finally(() => {
        isRunning = false;
      });
    };
    this.#timers.push(this.#dependencies.world.timers.setInterval(tick, periodMs));
  }

  /** Errors of the store are logged, not thrown. Returns whether the work succeeded. */
  async #runLoggingErrors(what: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      this.#storeResponds = true;
      return true;
    } catch (error) {
      if (error instanceof UndecodableError) {
        this.#dependencies.log.error(
          { what, error },
          'background maintenance stopped at a stored value that is not an object',
        );
        return false;
      }
      if (!(error instanceof ApiError) && !(error instanceof StoreError)) throw error;
      // A rejected object, such as Endpoints with a host name, is not a failure of the store.
      this.#storeResponds = error instanceof ApiError && error.code < 500;
      this.#dependencies.log.warn(
        { what, error: error.message },
        'background maintenance is waiting for etcd',
      );
      return false;
    }
  }

  async #initialize(): Promise<void> {
    const { timers } = this.#dependencies.world;
    while (!this.#stopped && !(await this.#runLoggingErrors('format', () => this.#checkStoreFormat())))
      await timers.sleep(200);
    if (!this.#initializedStore) await this.#waitForInitializer();
    if (this.#stopped) return;
    while (!this.#stopped && !(await this.#runLoggingErrors('bootstrap', () => this.#createSystemObjects())))
      await timers.sleep(200);
    this.#isReady = true;
    this.#endReadyWait();
    await this.#runLoggingErrors('instances', () => this.#endpoints.heartbeat());
    this.#dependencies.onCreated();
    while (
      !this.#stopped &&
      !(await this.#runLoggingErrors('bootstrap', () => this.#createDeferredObjects()))
    )
      await timers.sleep(200);
  }

  async #checkStoreFormat(): Promise<void> {
    try {
      this.#initializedStore = await ensureStoreFormat(
        this.#dependencies.apiObjects.storage.store,
        minorOf(this.#dependencies.world),
      );
    } catch (error) {
      if (!(error instanceof NewerFormatError || error instanceof DowngradeError)) throw error;
      this.#stopped = true;
      this.#reportIncompatible(error);
    }
  }

  /**
   * Waits for the apiserver that initialized the store to create the system objects, because creating them
   * concurrently is slower. The `kubernetes` Service is created last, so it marks completion.
   */
  async #waitForInitializer(): Promise<void> {
    const { clock, timers } = this.#dependencies.world;
    const services = this.#dependencies.apiObjects.storage.cache(serviceKind);
    const deadlineMs = clock.monotonicMs() + initializerWaitMs;
    while (!this.#stopped && services.size === 0 && clock.monotonicMs() < deadlineMs)
      await timers.sleep(initializerPollMs);
  }

  async #createSystemObjects(): Promise<void> {
    const { extraObjects, world } = this.#dependencies;
    const isWanted = ({ metadata }: KubeObject) =>
      extraObjects !== 'none' || !metadata.name.startsWith('kubelab:');
    // A cluster without its first namespace is new. The default StorageClass is created before that
    // namespace, so that a crash cannot omit it.
    const [firstNamespace = ''] = systemNamespaces;
    if (
      extraObjects === 'all' &&
      (await this.#systemObjects.find(namespaceKind, '', firstNamespace)) === undefined
    )
      await this.#systemObjects.createMissing(defaultStorageClass);
    await this.#systemObjects.createMissing(namespaceObjects);
    await removeLegacySystemObjects(this.#systemObjects);
    const rbacObjects = [
      [clusterRoleKind, bootstrapRoles(world)],
      [roleKind, bootstrapNamespaceRoles],
      [roleBindingKind, bootstrapNamespaceBindings],
      // Cluster bindings come last: components start as soon as they may read, and then need their namespaced
      // permissions too.
      [clusterRoleBindingKind, bootstrapBindings(world)],
    ] as const;
    for (const [kind, desiredObjects] of rbacObjects)
      await this.#systemObjects.ensureAll(kind, desiredObjects.filter(isWanted));
    await this.#systemObjects.createMissing([
      ...systemPriorityClasses,
      ...(extraObjects === 'all' ? objectsForPods : []),
    ]);
    await this.#systemObjects.ensure(serviceKind, this.#buildKubernetesService());
    const { storage } = this.#dependencies.apiObjects;
    await Promise.all(
      [namespaceKind, ...rbacObjects.map(([kind]) => kind)].map((kind) => storage.consistentCache(kind)),
    );
  }

  #buildKubernetesService(): KubeObject {
    return {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: {
        name: 'kubernetes',
        namespace: 'default',
        labels: { component: 'apiserver', provider: 'kubernetes' },
      },
      spec: {
        type: 'ClusterIP',
        ipFamilyPolicy: 'SingleStack',
        clusterIP: this.#dependencies.serviceAddress,
        ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: this.#dependencies.advertise.port }],
      },
    };
  }

  /** Creates the system's objects again after a user has deleted them, as with `kubectl delete svc --all`. */
  async #restoreDeleted(): Promise<void> {
    const { apiObjects, serviceCidrs } = this.#dependencies;
    const isMissing = ([
      kind,
      {
        metadata: { namespace = '', name },
      },
    ]: DesiredObjects[number]) => {
      const cache = apiObjects.storage.cache(kind);
      return cache.loaded && cache.get(objectKeyText(kind, namespace, name)) === undefined;
    };
    if ([...flowControlObjects, ...defaultServiceCidr(serviceCidrs)].some(isMissing))
      await this.#createDeferredObjects();
    const desiredObjects: DesiredObjects = [
      ...namespaceObjects,
      ...systemPriorityClasses,
      [serviceKind, this.#buildKubernetesService()],
    ];
    await this.#systemObjects.createMissing(desiredObjects.filter(isMissing));
  }

  /** Creates the objects that are not needed for the apiserver to become ready. */
  async #createDeferredObjects(): Promise<void> {
    const { apiObjects, world, serviceCidrs: cidrs } = this.#dependencies;
    await this.#systemObjects.createMissing([...flowControlObjects, ...defaultServiceCidr(cidrs)]);
    const ref = { kind: serviceCidrKind, namespace: '', name: 'kubernetes' };
    const status = serviceCidrReadyStatus(await apiObjects.get(ref), {
      cidrs,
      now: timestamp(world.clock.nowMs()),
    });
    if (status !== undefined)
      await applyStatus(this.#dependencies, 'kubernetes-service-cidr-controller', ref, status);
  }

  async #resetFlowControl(): Promise<void> {
    for (const [kind, object] of flowControlObjects) await this.#systemObjects.ensureUsingCache(kind, object);
  }

  /** Deletes events one hour after their last occurrence. */
  async #pruneEvents(): Promise<void> {
    const { apiObjects, world } = this.#dependencies;
    const cutoffMs = world.clock.nowMs() - eventTtlMs;
    for (const stored of apiObjects.storage.cache(eventKind).all()) {
      const seenAtMs = this.#eventSeenAtMs.get(stored) ?? lastSeenAtMs(stored.decodeUncached() as Event);
      this.#eventSeenAtMs.set(stored, seenAtMs);
      if (seenAtMs >= cutoffMs) continue;
      const { namespace = '', name } = stored.decodeUncached().metadata;
      await this.#systemObjects.delete({ kind: eventKind, namespace, name });
    }
  }
}

function lastSeenAtMs({ series, lastTimestamp, eventTime, metadata }: Event): number {
  return Date.parse(
    series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '',
  );
}
