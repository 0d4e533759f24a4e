import { type EndpointSlice, endpointSliceKind, type Service, serviceKind } from '@kubelab/api';
import { type Client, EndpointSyncLimiter, endpointChanges, Informer } from '@kubelab/client';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { ProxySpans } from './proxy-spans.js';
import { type RulesInput, serviceNameLabel } from './rules/rules.js';

/** The maximum number of traced changes per sync period. Further changes are applied without tracing. */
const tracedChangesMax = 256;

/** As in Kubernetes, either label leaves a Service to another proxy. */
const servedServices = '!service.kubernetes.io/service-proxy-name,!service.kubernetes.io/headless';

type Snapshot = Pick<RulesInput, 'services' | 'slices'>;

interface FeedOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly spans: ProxySpans;
  /** Called when current() has a new result. */
  readonly onChange: () => void;
}

/**
 * Watches the Services and EndpointSlices from which kube-proxy computes its rules. If an
 * `EndpointSyncLimiter` is active, changes are deliberately delayed to imitate the propagation delay in
 * Kubernetes.
 */
export class ServiceFeed {
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
  readonly #options: FeedOptions;
  readonly #syncLimiter: EndpointSyncLimiter | undefined;
  readonly #pendingTraces: (() => void)[] = [];
  #snapshot: Snapshot | undefined;

  constructor(options: FeedOptions) {
    const { world, log, client } = options;
    this.#options = options;
    this.services = new Informer<Service>(client, serviceKind, { world, log, labelSelector: servedServices });
    this.slices = new Informer<EndpointSlice>(client, endpointSliceKind, { world, log });
    this.#syncLimiter = EndpointSyncLimiter.createIfNeeded(world, () => {
      const snapshot = this.#takeSnapshot();
      const pendingTraces = this.#pendingTraces.splice(0);
      return () => {
        this.#snapshot = snapshot;
        for (const traceChange of pendingTraces) traceChange();
        options.onChange();
      };
    });
  }

  get synced(): boolean {
    return this.services.synced && this.slices.synced;
  }

  start(): void {
    const { spans, onChange } = this.#options;
    const deleted = () => this.#handleChange();
    this.services.addHandlers({
      changed: ({ metadata }, _old, trace) =>
        this.#handleChange(() => spans.recordServiceChange(`${metadata.namespace}/${metadata.name}`, trace)),
      deleted,
    });
    this.slices.addHandlers({
      changed: (slice, oldSlice, trace) =>
        this.#handleChange(() => this.#recordSlice(slice, oldSlice, trace)),
      deleted,
    });
    for (const informer of [this.services, this.slices]) {
      informer.start();
      void informer.whenSynced().then(onChange);
    }
  }

  /**
   * Returns the Services and EndpointSlices that are in effect. Call this only after the informers have
   * synced. The first result is never delayed.
   */
  current(): Snapshot {
    if (this.#syncLimiter === undefined) return this.#takeSnapshot();
    this.#snapshot ??= this.#takeSnapshot();
    return this.#snapshot;
  }

  stop(): void {
    for (const source of [this.services, this.slices, this.#syncLimiter]) source?.stop();
  }

  #takeSnapshot(): Snapshot {
    return { services: this.services.list(), slices: this.slices.list() };
  }

  /** `traceChange` traces the change when it takes effect. */
  #handleChange(traceChange?: () => void): void {
    if (this.#syncLimiter === undefined || this.#snapshot === undefined) {
      traceChange?.();
      this.#options.onChange();
      return;
    }
    if (traceChange !== undefined && this.#pendingTraces.length < tracedChangesMax)
      this.#pendingTraces.push(traceChange);
    this.#syncLimiter.requestSync();
  }

  #recordSlice(
    slice: EndpointSlice,
    oldSlice: EndpointSlice | undefined,
    trace: Traceparent | undefined,
  ): void {
    const { spans } = this.#options;
    const { namespace, labels } = slice.metadata;
    const service = labels?.[serviceNameLabel] ?? '';
    spans.recordServiceChange(`${namespace}/${service}`, trace);
    // The initial list does not count as a change.
    if (!this.slices.synced) return;
    for (const change of endpointChanges(
      { namespace, service },
      oldSlice?.endpoints ?? [],
      slice.endpoints ?? [],
    ))
      spans.recordEndpointChange(change, trace);
  }
}
