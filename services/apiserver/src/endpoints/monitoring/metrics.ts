import type { KindInfo } from '@kubelab/api';
import { type Store, StoreError } from '@kubelab/store';
import type { Metrics } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { FlowControl } from '../../flow/flow-control.js';
import type { Release } from '../../flow/priority-level.js';
import type { ApiCall, ApiReply, StreamChunk } from '../../request/contract.js';
import type { RequestInfo } from '../../request/request-info.js';
import type { Storage } from '../../storage/storage.js';

const requestBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
const sizeBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
const requestLabels = [
  'verb',
  'dry_run',
  'group',
  'version',
  'resource',
  'subresource',
  'scope',
  'component',
];
const labelsWithoutDryRun = requestLabels.filter((label) => label !== 'dry_run');
const storeStatusTimeoutMs = 1_000;

interface MeasuredRequest {
  readonly call: ApiCall;
  readonly info: RequestInfo;
  /** Undefined if the resource does not exist. */
  readonly kind: KindInfo | undefined;
  readonly isLongRunning: boolean;
}

/**
 * Metrics of requests, with kube-apiserver's names
 * (https://kubernetes.io/docs/reference/instrumentation/metrics/).
 */
export class ApiMetrics {
  readonly #requestCounter;
  readonly #durations;
  readonly #watchEventCounter;
  readonly #responseSizes;
  readonly #longRunningGauge;
  readonly #deprecatedGauge;
  readonly #storeSize;

  constructor(metrics: Metrics) {
    this.#requestCounter = metrics.counter(
      'apiserver_request_total',
      'Number of requests by verb, resource and response code.',
      [...requestLabels, 'code'],
    );
    this.#durations = metrics.histogram(
      'apiserver_request_duration_seconds',
      'Response time of requests, without streams.',
      requestLabels,
      requestBuckets,
    );
    this.#responseSizes = metrics.histogram(
      'apiserver_response_sizes',
      'Size of the responses to gets and lists in bytes, before compression.',
      labelsWithoutDryRun,
      sizeBuckets,
    );
    this.#longRunningGauge = metrics.gauge(
      'apiserver_longrunning_requests',
      'Open watches and other streams.',
      labelsWithoutDryRun,
    );
    this.#deprecatedGauge = metrics.gauge(
      'apiserver_requested_deprecated_apis',
      '1 for each deprecated API that was requested.',
      ['group', 'version', 'resource', 'subresource', 'removed_release'],
    );
    this.#storeSize = metrics.gauge('apiserver_storage_size_bytes', "Size of the store's data.", [
      'storage_cluster_id',
    ]);
    this.#watchEventCounter = metrics.counter('apiserver_watch_events_total', 'Events sent to watchers.', [
      'group',
      'version',
      'kind',
    ]);
  }

  recordRequest(request: MeasuredRequest, { code, body }: ApiReply, seconds: number): void {
    const labels = labelsOf(request);
    if (!request.isLongRunning) this.#durations.observe(labels, seconds);
    if (request.call.method === 'GET' && body instanceof Uint8Array)
      this.#responseSizes.observe(labels, body.byteLength);
    this.#requestCounter.add(Object.assign(labels, { code: String(code) }));
  }

  /** Passes a streamed list through, and records its total size at the end. */
  async *measureStreamedList(
    request: MeasuredRequest,
    body: AsyncIterable<StreamChunk>,
  ): AsyncGenerator<StreamChunk> {
    let size = 0;
    for await (const chunk of body) {
      size += chunk.bytes.byteLength;
      yield chunk;
    }
    this.#responseSizes.observe(labelsOf(request), size);
  }

  /** Counts a stream until the returned function is called, which also calls `release`. */
  trackLongRunning(request: MeasuredRequest, release: Release): Release {
    const labels = labelsOf(request);
    let isOpen = true;
    this.#longRunningGauge.add(labels);
    return () => {
      if (isOpen) this.#longRunningGauge.add(labels, -1);
      isOpen = false;
      release();
    };
  }

  recordDeprecated(request: MeasuredRequest): void {
    this.#deprecatedGauge.set(labelsOf(request), 1);
  }

  /** Asks the store for its size. The metric has no value while the store does not respond. */
  async measureStore(store: Store): Promise<void> {
    try {
      const { dbBytes } = await store.status({ deadlineMs: storeStatusTimeoutMs });
      this.#storeSize.set({ storage_cluster_id: 'etcd-0' }, dbBytes);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#storeSize.clear();
    }
  }

  watchEventCounterFor({ group, version, kind }: KindInfo): { value: number } {
    return this.#watchEventCounter.series({ group, version, kind });
  }
}

/** Metrics that are computed when /metrics is read. */
export function registerScrapeTimeMetrics(metrics: Metrics, flow: FlowControl, storage: Storage): void {
  const inFlight = metrics.gauge(
    'apiserver_current_inflight_requests',
    'Number of requests that are being processed.',
    ['request_kind'],
  );
  const objects = metrics.gauge(
    'apiserver_storage_objects',
    'Number of stored objects of each kind that has been read.',
    ['resource'],
  );
  metrics.onCollect(() => {
    inFlight.set({ request_kind: 'readOnly' }, flow.runningRequests.readOnly);
    inFlight.set({ request_kind: 'mutating' }, flow.runningRequests.mutating);
    objects.clear();
    for (const { kind, count } of storage.objectCounts())
      if (kind.storedAs === undefined)
        objects.set(
          { resource: kind.group === '' ? kind.resource : `${kind.resource}.${kind.group}` },
          count,
        );
  });
}

/** Wraps the store to measure the duration of its requests. */
export function meteredStore(store: Store, world: Pick<World, 'clock'>, metrics: Metrics): Store {
  const durations = metrics.histogram(
    'etcd_request_duration_seconds',
    'Time of requests to the store.',
    ['operation'],
    requestBuckets,
  );
  const measure = async <T>(operation: string, work: Promise<T>): Promise<T> => {
    const startedAtMs = world.clock.monotonicMs();
    try {
      return await work;
    } finally {
      durations.observe({ operation }, (world.clock.monotonicMs() - startedAtMs) / 1000);
    }
  };
  return {
    range: (request, options) =>
      measure(request.rangeEnd === undefined ? 'get' : 'list', store.range(request, options)),
    txn: (request, options) => measure('txn', store.txn(request, options)),
    watch: (request, options) => store.watch(request, options),
    compact: (revision, options) => measure('compact', store.compact(revision, options)),
    leaseGrant: (request, options) => store.leaseGrant(request, options),
    leaseRevoke: (id, options) => store.leaseRevoke(id, options),
    leaseKeepAlive: (id, options) => store.leaseKeepAlive(id, options),
    leaseTimeToLive: (id, options) => store.leaseTimeToLive(id, options),
    leaseLeases: (options) => store.leaseLeases(options),
    status: (options) => store.status(options),
    close: () => store.close(),
  };
}

const verbLabels: Readonly<Record<string, string>> = {
  create: 'POST',
  update: 'PUT',
  deletecollection: 'DELETE',
};
const labeledPathPattern = /^\/(healthz|livez|readyz|version)\b/;

function verbOf({ call, info, isLongRunning }: MeasuredRequest): string {
  if (isLongRunning && info.verb !== 'watch') return 'CONNECT';
  if (call.headers['content-type']?.startsWith('application/apply-patch') === true) return 'APPLY';
  return verbLabels[info.verb] ?? info.verb.toUpperCase();
}

/** Each property is written out, because spreading objects took 2% of a request's time. */
function labelsOf(request: MeasuredRequest) {
  const { call, info, kind } = request;
  const verb = verbOf(request);
  const dryRunLabel = call.query.dryRun === undefined ? '' : 'All';
  if (!info.resource || kind === undefined) {
    const [subresource = ''] = labeledPathPattern.exec(call.path) ?? [];
    const component = subresource === '' ? 'apiserver' : '';
    return {
      verb,
      dry_run: dryRunLabel,
      component,
      group: '',
      version: '',
      resource: '',
      subresource,
      scope: '',
    };
  }
  const { group, version, resourceName: resource, namespace, name } = info;
  const isKnownSubresource =
    info.subresource !== '' && kind.subresources.some((known) => known.name === info.subresource);
  const subresource = isKnownSubresource ? info.subresource : '';
  const scope =
    name !== '' || info.verb === 'create' ? 'resource' : namespace === '' ? 'cluster' : 'namespace';
  return { verb, dry_run: dryRunLabel, component: 'apiserver', group, version, resource, subresource, scope };
}
