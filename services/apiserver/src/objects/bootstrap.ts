import {
  ApiError,
  type ClusterRole,
  type ClusterRoleBinding,
  clusterRoleBindingKind,
  clusterRoleKind,
  deepEqual,
  type EndpointSlice,
  type Endpoints,
  type Event,
  endpointSliceKind,
  endpointsKind,
  eventKind,
  isObject,
  type KindInfo,
  type KubeObject,
  namespaceKind,
  roleBindingKind,
  roleKind,
  serviceKind,
  timestamp,
} from '@kubelab/api';
import { prefixEnd, StoreError } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import { type Address, NewerFormatError, type Timer, type World } from '@kubelab/world';
import { flowSchemaKind, serviceCidrKind } from '../admission/kinds.js';
import { systemNamespaces } from '../admission/plugins/namespace-lifecycle.js';
import {
  bootstrapBindings,
  bootstrapNamespaceBindings,
  bootstrapNamespaceRoles,
  bootstrapRoles,
  withdrawnRules,
  withdrawnSubjects,
} from '../auth/bootstrap.js';
import { grants } from '../auth/rbac.js';
import { type RequestScope, serverScope } from '../request/scope.js';
import { bytesOf, internalPrefix, objectKeyText, textOf } from '../storage/keys.js';
import { claimStoreFormat } from '../storage/store-format.js';
import { UndecodableError } from '../storage/stored-object.js';
import type { ApiObjects } from './api-objects.js';
import { applyStatus } from './apply-status.js';
import {
  admissionObjects,
  defaultServiceCidr,
  defaultStorageClass,
  flowControlObjects,
  objectsForPods,
  readyStatus,
  type Wanted,
} from './bootstrap-objects.js';
import { Compactor } from './compactor.js';
import { reconciledBinding, reconciledRole, withoutSubjects } from './reconcile-rbac.js';

const heartbeatMs = 5_000;
/**
 * Apiservers without a heartbeat for this time are removed from the endpoints of the Service
 * `kubernetes`, like in Kubernetes.
 */
const instanceTimeoutMs = 15_000;
const eventTtlMs = 3_600_000;
const pruneEveryMs = 60_000;
const flowManager = 'api-priority-and-fairness-config-producer-v1';
const instancePrefix = `${internalPrefix}/apiservers/`;

/**
 * The objects that a cluster gets beyond those of kube-apiserver: the `roles` of kubelab's components, or
 * `all`, which adds a StorageClass, RuntimeClasses and the service accounts of the system namespaces.
 */
export type ExtraObjects = 'none' | 'roles' | 'all';

export interface BootstrapParts {
  readonly extraObjects: ExtraObjects;
  readonly world: World;
  readonly apiObjects: ApiObjects;
  readonly log: Logger;
  readonly name: string;
  readonly advertise: Address;
  readonly serviceAddress: string;
  /** The ranges of the addresses of Services. */
  readonly serviceCidrs: readonly string[];
  /** Interval for the compaction of the store's history. 0 if something else compacts it. */
  readonly compactionIntervalMs: number;
  /** Called once the system namespaces and roles exist. */
  readonly created: () => void;
}

/**
 * The background work of apiservers: system namespaces, roles, the Service `kubernetes`, and the removal of
 * old events and revisions. Any number of instances may run it at the same time.
 */
export class Bootstrap {
  readonly #parts: BootstrapParts;
  readonly #timers: Timer[] = [];
  #stopped = false;
  #done = false;
  #storeAnswers = false;
  #refuse: (error: Error) => void = () => undefined;
  /** Resolves if a newer version of kubelab has written to the store, so this server must stop writing. */
  readonly refused = new Promise<Error>((resolve) => {
    this.#refuse = resolve;
  });

  constructor(parts: BootstrapParts) {
    this.#parts = parts;
  }

  /**
   * True once the namespaces and roles exist and the caches that admission and
   * authorization use contain them.
   */
  get done(): boolean {
    return this.#done;
  }

  /** Whether the store answered the last request. */
  get storeAnswers(): boolean {
    return this.#storeAnswers;
  }

  start(): void {
    void this.#untilDone();
    this.#every(heartbeatMs, () => this.#instances());
    this.#every(pruneEveryMs, () => this.#pruneEvents());
    const { world, apiObjects, compactionIntervalMs } = this.#parts;
    if (compactionIntervalMs > 0) {
      const compactor = new Compactor(world, apiObjects.storage, compactionIntervalMs);
      this.#every(compactor.checkEveryMs, () => compactor.check());
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    for (const timer of this.#timers) timer.cancel();
    // Announce the exit, so that other instances remove this one's endpoint now instead of after its timeout.
    await this.#quietly('leave', async () => {
      await this.#store.txn(
        { compare: [], success: [{ type: 'deleteRange', key: this.#instanceKey }], failure: [] },
        { deadlineMs: 1_000 },
      );
    });
  }

  get #store() {
    return this.#parts.apiObjects.storage.store;
  }

  get #instanceKey(): Uint8Array {
    return bytesOf(`${instancePrefix}${this.#parts.name}`);
  }

  #every(periodMs: number, work: () => Promise<void>): void {
    let running = false;
    const turn = () => {
      if (running || !this.#done) return;
      running = true;
      void this.#quietly('upkeep', work).finally(() => {
        running = false;
      });
    };
    this.#timers.push(this.#parts.world.timers.setInterval(turn, periodMs));
  }

  /** Errors of the store are logged, and the work is repeated in the next turn. */
  async #quietly(what: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      this.#storeAnswers = true;
      return true;
    } catch (error) {
      if (error instanceof UndecodableError) {
        this.#parts.log.error(
          { what, error },
          'background maintenance stopped at a stored value that is not an object',
        );
        return false;
      }
      if (!(error instanceof ApiError) && !(error instanceof StoreError)) throw error;
      if (error instanceof StoreError || error.code >= 500) this.#storeAnswers = false;
      this.#parts.log.warn({ what, error: error.message }, 'background maintenance waits for the store');
      return false;
    }
  }

  async #untilDone(): Promise<void> {
    const { timers } = this.#parts.world;
    while (!this.#stopped && !(await this.#quietly('format', () => this.#claimStore())))
      await timers.sleep(200);
    if (this.#stopped) return;
    while (!this.#stopped && !(await this.#quietly('bootstrap', () => this.#create())))
      await timers.sleep(200);
    this.#done = true;
    await this.#quietly('instances', () => this.#instances());
    this.#parts.created();
    while (!this.#stopped && !(await this.#quietly('bootstrap', () => this.#createRest())))
      await timers.sleep(200);
  }

  async #claimStore(): Promise<void> {
    try {
      await claimStoreFormat(this.#store);
    } catch (error) {
      if (!(error instanceof NewerFormatError)) throw error;
      this.#stopped = true;
      this.#refuse(error);
    }
  }

  /** Creates missing objects in parallel. */
  async #absent(wanted: Wanted): Promise<void> {
    await Promise.all(
      wanted.map(async ([kind, object]) => {
        const { namespace = '', name } = object.metadata;
        if ((await this.#found(kind, namespace, name)) === undefined) await this.#ensure(kind, object);
      }),
    );
  }

  async #create(): Promise<void> {
    const { extraObjects } = this.#parts;
    const isWanted = ({ metadata }: KubeObject) =>
      extraObjects !== 'none' || !metadata.name.startsWith('kubelab:');
    // A cluster without its first namespace is new. The class is created before that namespace,
    // so that a crash cannot omit it.
    const [first = ''] = systemNamespaces;
    if (extraObjects === 'all' && (await this.#found(namespaceKind, '', first)) === undefined)
      await this.#absent(defaultStorageClass);
    for (const name of systemNamespaces)
      await this.#ensure(namespaceKind, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    const roles = [
      [clusterRoleKind, bootstrapRoles],
      [roleKind, bootstrapNamespaceRoles],
      [roleBindingKind, bootstrapNamespaceBindings],
      // Cluster bindings come last: components start as soon as they may read, and then need their namespaced
      // rights too.
      [clusterRoleBindingKind, bootstrapBindings],
    ] as const;
    // In parallel, because one after the other would delay the start of a new cluster by one or two seconds.
    for (const [kind, wanted] of roles)
      await Promise.all(wanted.filter(isWanted).map((object) => this.#ensure(kind, object)));
    await this.#withdraw();
    await this.#absent([...admissionObjects, ...(extraObjects === 'all' ? objectsForPods : [])]);
    await this.#ensure(serviceKind, {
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
        clusterIP: this.#parts.serviceAddress,
        ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: this.#parts.advertise.port }],
      },
    });
    const { storage } = this.#parts.apiObjects;
    for (const kind of [namespaceKind, ...roles.map(([kind]) => kind)]) await storage.fresh(kind);
  }

  /** Creates objects for which a new cluster does not wait. */
  async #createRest(): Promise<void> {
    const { apiObjects, world, serviceCidrs: cidrs } = this.#parts;
    await this.#absent([...flowControlObjects, ...defaultServiceCidr(cidrs)]);
    const ref = { kind: serviceCidrKind, namespace: '', name: 'kubernetes' };
    const status = readyStatus(await apiObjects.get(ref), { cidrs, now: timestamp(world.clock.nowMs()) });
    if (status !== undefined)
      await applyStatus(this.#parts, 'kubernetes-service-cidr-controller', ref, status);
  }

  /** Webhooks are not asked: they may run in this cluster, and nothing runs before this work is done. */
  #scope(): RequestScope {
    return { ...serverScope(this.#parts.world), isReviewed: true };
  }

  /** A damaged value must not prevent the server from starting. It is logged and left unchanged. */
  async #found(
    kind: KindInfo,
    namespace: string,
    name: string,
  ): Promise<KubeObject | 'undecodable' | undefined> {
    try {
      return await this.#parts.apiObjects.storage.get(kind, namespace, name);
    } catch (error) {
      if (!(error instanceof UndecodableError)) throw error;
      this.#parts.log.error(
        { error },
        'an object that this server maintains is damaged; it is left unchanged',
      );
      return 'undecodable';
    }
  }

  /** Creates the object if it is missing. Existing roles, bindings and endpoints are updated. */
  async #ensure(kind: KindInfo, wanted: KubeObject): Promise<void> {
    const { apiObjects } = this.#parts;
    const { namespace = '', name } = wanted.metadata;
    const found = await this.#found(kind, namespace, name);
    if (found === 'undecodable') return;
    if (found === undefined) {
      try {
        const manager = kind.group === flowSchemaKind.group ? { fieldManager: flowManager } : {};
        await apiObjects.create({ ...this.#scope(), ...manager }, kind, namespace, structuredClone(wanted));
      } catch (error) {
        // Another instance has created it.
        if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
      }
      return;
    }
    if (kind === namespaceKind || kind === serviceKind) return;
    if (grants(kind)) return this.#reconcileRights(kind, found, wanted);
    if (holds(found, wanted)) return;
    await apiObjects.mutate(
      this.#scope(),
      { kind, namespace, name },
      '',
      (object) => void Object.assign(object, Object.fromEntries(contents(wanted))),
    );
  }

  /**
   * For objects that are checked often: reads the cache, and asks the store
   * only if the cached object differs.
   */
  async #keep(kind: KindInfo, wanted: KubeObject): Promise<void> {
    const { namespace = '', name } = wanted.metadata;
    const key = objectKeyText(kind, namespace, name);
    const found = this.#parts.apiObjects.storage.cache(kind).get(key)?.object;
    if (found === undefined || !holds(found, wanted)) await this.#ensure(kind, wanted);
  }

  /** Adds missing rules or subjects. A binding to another role is deleted and created again. */
  async #reconcileRights(kind: KindInfo, found: KubeObject, wanted: KubeObject): Promise<void> {
    const { namespace = '', name } = wanted.metadata;
    const next = kind.kind.endsWith('Binding')
      ? reconciledBinding(found as ClusterRoleBinding, wanted as ClusterRoleBinding)
      : reconciledRole(found as ClusterRole, wanted as ClusterRole, withdrawnRules[name]);
    if (next === found) return;
    await this.#replace({ kind, namespace, name }, next);
    if (next === undefined) await this.#ensure(kind, wanted);
  }

  /** Removes the binding subjects that an earlier release added by mistake. */
  async #withdraw(): Promise<void> {
    for (const [name, subjects] of Object.entries(withdrawnSubjects)) {
      const found = await this.#found(clusterRoleBindingKind, '', name);
      if (found === undefined || found === 'undecodable') continue;
      const next = withoutSubjects(found as ClusterRoleBinding, subjects);
      if (next !== found) await this.#replace({ kind: clusterRoleBindingKind, namespace: '', name }, next);
    }
  }

  /** Deletes the object if `next` is undefined. */
  async #replace(
    ref: { kind: KindInfo; namespace: string; name: string },
    next: KubeObject | undefined,
  ): Promise<void> {
    if (next === undefined) return this.#delete(ref);
    await this.#parts.apiObjects.mutate(this.#scope(), ref, '', (object) => void Object.assign(object, next));
  }

  /**
   * Writes this instance's heartbeat, and updates the endpoints of the Service `kubernetes`
   * to the instances that are alive.
   */
  async #instances(): Promise<void> {
    const { world, advertise } = this.#parts;
    const nowMs = world.clock.nowMs();
    const mine = JSON.stringify({ address: advertise, aliveMs: nowMs });
    const prefix = bytesOf(instancePrefix);
    const { responses } = await this.#store.txn({
      compare: [],
      success: [
        { type: 'put', key: this.#instanceKey, value: bytesOf(mine) },
        { type: 'range', key: prefix, rangeEnd: prefixEnd(prefix) },
      ],
      failure: [],
    });
    const alive = responses
      .flatMap((response) => (response.type === 'range' ? response.kvs : []))
      .flatMap((kv) => instanceOf(textOf(kv.value)))
      .filter((instance) => nowMs - instance.aliveMs < instanceTimeoutMs);
    const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' };
    const metadata = { name: 'kubernetes', namespace: 'default', labels };
    const byPort = new Map<number, string[]>();
    for (const { address } of alive)
      byPort.set(address.port, [...(byPort.get(address.port) ?? []), address.host]);
    const subsets = [...byPort]
      .sort(([a], [b]) => a - b)
      .map(([port, hosts]) => ({
        addresses: hosts.sort().map((ip) => ({ ip })),
        ports: [{ name: 'https', port, protocol: 'TCP' }],
      }));
    const endpoints: Endpoints = { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets };
    await this.#keep(endpointsKind, endpoints);
    // Instances on one machine have different ports, but all endpoints of a slice share its ports.
    // So each port has its own slice.
    for (const { addresses, ports } of subsets) {
      const [{ port } = { port: 0 }] = ports;
      const slice: EndpointSlice = {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          name: `kubernetes-${port}`,
          namespace: 'default',
          labels: { 'kubernetes.io/service-name': 'kubernetes' },
        },
        addressType: 'IPv4',
        endpoints: addresses.map(({ ip }) => ({ addresses: [ip], conditions: { ready: true } })),
        ports: [{ name: 'https', port, protocol: 'TCP' }],
      };
      await this.#keep(endpointSliceKind, slice);
    }
    await this.#dropDeadSlices(new Set([...byPort.keys()].map((port) => `kubernetes-${port}`)));
  }

  async #dropDeadSlices(wanted: ReadonlySet<string>): Promise<void> {
    const { apiObjects } = this.#parts;
    const slices = apiObjects.storage
      .cache(endpointSliceKind)
      .all()
      .map((stored) => stored.object.metadata);
    const dead = slices.filter(
      ({ namespace, name }) => namespace === 'default' && /^kubernetes-\d+$/.test(name) && !wanted.has(name),
    );
    for (const { name } of dead) await this.#delete({ kind: endpointSliceKind, namespace: 'default', name });
  }

  async #delete(ref: { kind: KindInfo; namespace: string; name: string }): Promise<void> {
    try {
      await this.#parts.apiObjects.delete(this.#scope(), ref, {});
    } catch (error) {
      // Another instance has deleted it.
      if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
    }
  }

  /** Deletes events one hour after their last occurrence. */
  async #pruneEvents(): Promise<void> {
    const { apiObjects, world } = this.#parts;
    const before = world.clock.nowMs() - eventTtlMs;
    for (const { object } of apiObjects.storage.cache(eventKind).all()) {
      const event = object as Event;
      const seen = Date.parse(
        event.series?.lastObservedTime ??
          event.lastTimestamp ??
          event.eventTime ??
          event.metadata.creationTimestamp ??
          '',
      );
      if (seen >= before) continue;
      await this.#delete({
        kind: eventKind,
        namespace: event.metadata.namespace ?? '',
        name: event.metadata.name,
      });
    }
  }
}

/** All fields except apiVersion, kind and metadata. */
function contents(object: KubeObject): [string, unknown][] {
  return Object.entries(object).filter(([field]) => !['apiVersion', 'kind', 'metadata'].includes(field));
}

function holds(found: KubeObject, wanted: KubeObject): boolean {
  return contents(wanted).every(([field, value]) => deepEqual(found[field], value));
}

/**
 * Returns nothing for damaged values. The instance to which the key belongs replaces the
 * value with its next heartbeat.
 */
function instanceOf(text: string): { address: Address; aliveMs: number }[] {
  try {
    const value: unknown = JSON.parse(text);
    if (!isObject(value) || !isObject(value.address)) return [];
    const { host, port } = value.address;
    const { aliveMs } = value;
    return typeof host === 'string' && typeof port === 'number' && typeof aliveMs === 'number'
      ? [{ address: { host, port }, aliveMs }]
      : [];
  } catch {
    return [];
  }
}
