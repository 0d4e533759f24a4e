import {
  ApiError,
  deepEqual,
  type Endpoint,
  type EndpointSlice,
  endpointSliceKind,
  type KindInfo,
  type KubeObject,
} from '@kubelab/api';
import {
  type CallContext,
  endpointChanges,
  type Index,
  ignoringNotFound,
  keyOf,
  splitKey,
  type WorkQueue,
} from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { controllerReference, isOwnedBy } from '../../owners.js';
import { definedEntries, headlessLabel, type MetadataMap } from './metadata.js';
import { sortPortsByHash } from './port-order.js';
import { type EndpointGroup, planSlices } from './slices-plan.js';
import { triggerTimeAnnotation } from './trigger-times.js';

/** An incident report names a pod change as the cause of an endpoint change only within this time. */
const podChangeAgeMaxMs = 30_000;
/** How long to wait for a write to appear in the cache. Later, slices are read from the apiserver. */
const watchTimeoutMs = 2_000;
const serviceLabel = 'kubernetes.io/service-name';
const managedByLabel = 'endpointslice.kubernetes.io/managed-by';

const isLive = ({ metadata }: EndpointSlice) => metadata.deletionTimestamp === undefined;
const isEmpty = ({ endpoints, ports }: EndpointSlice | EndpointGroup) => !endpoints?.length && !ports?.length;

interface WriterOptions {
  /** The controller's value for the managed-by label. */
  readonly manager: string;
  readonly ownerKind: KindInfo;
  readonly endpointsPerSliceMax: number;
}

interface DesiredSlices {
  /** The Service or the Endpoints. */
  readonly owner: KubeObject;
  readonly groups: readonly EndpointGroup[];
  readonly labels: MetadataMap;
  /** If not set, the slices keep their annotations. */
  readonly annotations?: MetadataMap;
  readonly triggerTime?: string | undefined;
}

/** Writes the EndpointSlices of one controller. Each `key` is a Service's `NAMESPACE/NAME`. */
export class SliceWriter {
  readonly #context: ControllerContext;
  readonly #queue: WorkQueue;
  readonly #options: WriterOptions;
  readonly #slices: Index<EndpointSlice>;
  /**
   * The last write for each key, until the informer has reported it. `version` is infinite if the outcome is
   * unknown. `trace` is the trace context of a postponed reconciliation.
   */
  readonly #lastWrites = new Map<
    string,
    { version: number; timeoutAtMs: number; trace?: CallContext['trace'] }
  >();
  /** The highest resourceVersion of an EndpointSlice that the informer has reported. */
  #cacheVersion = 0;

  constructor(context: ControllerContext, queue: WorkQueue, options: WriterOptions) {
    this.#context = context;
    this.#queue = queue;
    this.#options = options;
    const serviceKeysOf = (slice: EndpointSlice) => this.#serviceKeysOf(slice);
    const onSliceEvent = (slice: EndpointSlice) => {
      this.#cacheVersion = Math.max(this.#cacheVersion, Number(slice.metadata.resourceVersion));
      for (const key of serviceKeysOf(slice)) queue.add(key, this.#lastWrites.get(key)?.trace);
    };
    const informer = context.informer<EndpointSlice>(endpointSliceKind);
    this.#slices = informer.addIndex(serviceKeysOf);
    informer.addHandlers({
      changed: (slice, oldSlice) => {
        onSliceEvent(slice);
        if (oldSlice !== undefined && !deepEqual(serviceKeysOf(oldSlice), serviceKeysOf(slice)))
          onSliceEvent(oldSlice);
      },
      deleted: onSliceEvent,
    });
  }

  #serviceKeysOf({ metadata: { namespace, labels } }: EndpointSlice): string[] {
    return labels?.[managedByLabel] === this.#options.manager ? [`${namespace}/${labels[serviceLabel]}`] : [];
  }

  slicesOf(key: string): EndpointSlice[] {
    return this.#slices.get(key).filter(isLive);
  }

  /** Returns the slices from the apiserver if the cache may lack the last write, which would be repeated. */
  async #currentSlicesOf(key: string, callContext: CallContext): Promise<EndpointSlice[]> {
    const lastWrite = this.#lastWrites.get(key);
    if (lastWrite === undefined) return this.slicesOf(key);
    const { namespace, name } = splitKey(key);
    const { items } = await this.#context.client
      .for<EndpointSlice>(endpointSliceKind)
      .list({ namespace, labelSelector: `${serviceLabel}=${name}` }, callContext);
    const slices = items.filter((slice) => this.#serviceKeysOf(slice).includes(key));
    lastWrite.version = Math.max(0, ...slices.map(({ metadata }) => Number(metadata.resourceVersion)));
    return slices.filter(isLive);
  }

  /**
   * Returns true, and requeues the key, if the informer is about to report the last write.
   */
  requeueIfCacheStale(key: string, { trace }: CallContext): boolean {
    const lastWrite = this.#lastWrites.get(key);
    if (lastWrite === undefined) return false;
    const remainingMs = lastWrite.timeoutAtMs - this.#context.world.clock.monotonicMs();
    if (lastWrite.version <= this.#cacheVersion) this.#lastWrites.delete(key);
    if (lastWrite.version <= this.#cacheVersion || remainingMs <= 0) return false;
    lastWrite.trace = trace ?? lastWrite.trace;
    this.#queue.addAfter(key, remainingMs);
    return true;
  }

  async write(
    { owner, groups, triggerTime, ...desiredMetadata }: DesiredSlices,
    callContext: CallContext,
  ): Promise<void> {
    const { manager, ownerKind, endpointsPerSliceMax } = this.#options;
    const { namespace = '', name, deletionTimestamp } = owner.metadata;
    const key = keyOf(owner);
    const labels = definedEntries({
      ...desiredMetadata.labels,
      [serviceLabel]: name,
      [managedByLabel]: manager,
    });
    const withTriggerTime = (baseAnnotations: MetadataMap | undefined, time?: string) =>
      definedEntries({ ...baseAnnotations, [triggerTimeAnnotation]: time });
    const staysEmpty = (slice: EndpointSlice) => isEmpty(slice) && groups.every(isEmpty);
    // As in Kubernetes, the headless label alone causes no write of an empty slice.
    const comparableLabelsOf = (slice: EndpointSlice) =>
      staysEmpty(slice)
        ? definedEntries({ ...slice.metadata.labels, [headlessLabel]: labels?.[headlessLabel] })
        : slice.metadata.labels;
    const hasDesiredMetadata = (slice: EndpointSlice) =>
      deepEqual(comparableLabelsOf(slice), labels) &&
      (desiredMetadata.annotations === undefined ||
        deepEqual(withTriggerTime(slice.metadata.annotations), withTriggerTime(desiredMetadata.annotations)));
    const existingSlices = await this.#currentSlicesOf(key, callContext);
    // The empty slice of an earlier Service with this name is reused until there are endpoints.
    const ownedSlices = existingSlices.filter(
      (slice) => isOwnedBy(slice, owner) || (staysEmpty(slice) && hasDesiredMetadata(slice)),
    );
    const { create, update, remove } = planSlices(
      ownedSlices,
      groups,
      endpointsPerSliceMax,
      hasDesiredMetadata,
    );
    const newMetadata = {
      namespace,
      name: '',
      generateName: `${name}-`,
      ownerReferences: [controllerReference(ownerKind, owner)],
    };
    const saveGroup = async (
      slice: EndpointSlice | undefined,
      { addressType, ports, endpoints }: EndpointGroup,
    ) => {
      const annotations = withTriggerTime(
        desiredMetadata.annotations ?? slice?.metadata.annotations,
        triggerTime,
      );
      const metadata = { ...(slice?.metadata ?? newMetadata), labels, annotations };
      const content = {
        addressType,
        ports: sortPortsByHash('EndpointSlice', ports),
        endpoints: [...endpoints],
      };
      await this.#saveSlice(
        key,
        slice,
        { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, ...content },
        callContext,
      );
    };
    for (const group of deletionTimestamp === undefined ? create : []) await saveGroup(undefined, group);
    for (const { slice, group } of update) await saveGroup(slice, group);
    // Delete the slices that this owner does not own, unless the owner is terminating: an orphaning deletion
    // removes the owner reference from slices that must remain.
    const unownedSlices =
      deletionTimestamp === undefined ? existingSlices.filter((slice) => !ownedSlices.includes(slice)) : [];
    await this.#remove(key, [...remove, ...unownedSlices], callContext);
  }

  /** Deletes the matching slices of a key that needs none. */
  async removeWhere(
    key: string,
    matches: (slice: EndpointSlice) => boolean,
    callContext: CallContext,
  ): Promise<void> {
    const slices = await this.#currentSlicesOf(key, callContext);
    await this.#remove(key, slices.filter(matches), callContext);
    this.#lastWrites.delete(key);
  }

  async #remove(key: string, slices: readonly EndpointSlice[], callContext: CallContext): Promise<void> {
    const client = this.#context.client.for(endpointSliceKind);
    for (const slice of slices) {
      const { metadata, endpoints } = slice;
      const recordChanges = createChangeRecorder(this.#context, key, callContext, metadata);
      // The slice may have been orphaned since the informer saw it.
      await ignoringNotFound(client.deleteIfUnchanged(slice, {}, callContext));
      recordChanges(endpoints ?? [], []);
    }
  }

  async #saveSlice(
    key: string,
    oldSlice: EndpointSlice | undefined,
    slice: EndpointSlice,
    callContext: CallContext,
  ) {
    const client = this.#context.client.for<EndpointSlice>(endpointSliceKind);
    const recordChanges = createChangeRecorder(this.#context, key, callContext, slice.metadata);
    const write =
      oldSlice === undefined ? client.create(slice, callContext) : client.update(slice, callContext);
    const { metadata } = await write.catch((error: unknown) => {
      if (error instanceof ApiError && error.code >= 500)
        this.#lastWrites.set(key, { version: Number.POSITIVE_INFINITY, timeoutAtMs: 0 });
      throw error;
    });
    const timeoutAtMs = this.#context.world.clock.monotonicMs() + watchTimeoutMs;
    this.#lastWrites.set(key, { version: Number(metadata.resourceVersion), timeoutAtMs });
    recordChanges(oldSlice?.endpoints ?? [], slice.endpoints ?? []);
  }
}

/**
 * Returns a function that records added and removed endpoints in the incident timeline. Create it before the
 * write, because it captures the current time.
 */
function createChangeRecorder(
  { tracer }: ControllerContext,
  key: string,
  { trace }: CallContext,
  slice: EndpointSlice['metadata'],
) {
  // A mirrored slice reflects a user-managed Endpoints object, so a pod change is only an inferred cause.
  const isMirrored = slice.ownerReferences?.some(({ kind }) => kind === 'Endpoints') === true;
  const timeMs = tracer?.nowMs();
  const { namespace, name: service } = splitKey(key);
  return (before: readonly Endpoint[], after: readonly Endpoint[]) => {
    for (const { subject, pod, isAdded, isTerminatingOrGone } of endpointChanges(
      { namespace, service },
      before,
      after,
    )) {
      const removalCauseKinds = isTerminatingOrGone
        ? (['pod.evicted', 'pod.deleted'] as const)
        : (['pod.notReady'] as const);
      // The causes are alternatives: only the first kind that has a recent entry in the timeline counts.
      const cause = {
        subject: `pod/${namespace}/${pod}`,
        withinMs: podChangeAgeMaxMs,
        otherwise: true,
        inferred: isMirrored || undefined,
      } as const;
      tracer?.recordStep({
        kind: isAdded ? 'endpoint.added' : 'endpoint.removed',
        subject,
        text: `${isAdded ? 'adds' : 'removes'} ${pod} ${isAdded ? 'to' : 'from'} the ready endpoints of Service ${key}`,
        causes: (isAdded ? (['pod.ready'] as const) : removalCauseKinds).map((kind) => ({ kind, ...cause })),
        timeMs,
        trace,
      });
    }
  };
}
