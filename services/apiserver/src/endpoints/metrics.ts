import type { KindInfo } from '@kubelab/api';
import type { Store } from '@kubelab/store';
import type { Metrics } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { FlowControl } from '../flow/flow-control.js';
import type { RequestInfo } from '../request/request-info.js';
import type { Storage } from '../storage/storage.js';

const requestBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
const storeBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
const what = ['verb', 'dry_run', 'group', 'version', 'resource', 'subresource', 'scope', 'component'];

/**
 * Metrics of requests, with kube-apiserver's names
 * (https://kubernetes.io/docs/reference/instrumentation/metrics/).
 */
export class ApiMetrics {
  readonly #requests;
  readonly #durations;
  readonly #events;

  constructor(metrics: Metrics) {
    this.#requests = metrics.counter(
      'apiserver_request_total',
      'Number of requests by verb, resource and response code.',
      [...what, 'code'],
    );
    this.#durations = metrics.histogram(
      'apiserver_request_duration_seconds',
      'Response time of requests, without streams.',
      what,
      requestBuckets,
    );
    this.#events = metrics.counter('apiserver_watch_events_total', 'Events sent to watchers.', [
      'group',
      'version',
      'kind',
    ]);
  }

  request(
    info: RequestInfo,
    seen: {
      readonly code: number;
      readonly seconds: number;
      readonly long: boolean;
      readonly apply: boolean;
      readonly dryRun: boolean;
    },
  ): void {
    const labels = labelsOf(info, seen.apply, seen.dryRun);
    if (!seen.long) this.#durations.observe(labels, seen.seconds);
    this.#requests.add(Object.assign(labels, { code: String(seen.code) }));
  }

  watchEvent({ group, version, kind }: KindInfo): void {
    this.#events.add({ group, version, kind });
  }
}

/** Metrics that are computed when /metrics is read. */
export function lookedUpMetrics(metrics: Metrics, flow: FlowControl, storage: Storage): void {
  const inFlight = metrics.gauge(
    'apiserver_current_inflight_requests',
    'Number of requests that are being processed.',
    ['request_kind'],
  );
  const long = metrics.gauge('apiserver_longrunning_requests', 'Number of open watches and other streams.', [
    'component',
  ]);
  const objects = metrics.gauge(
    'apiserver_storage_objects',
    'Number of stored objects of each kind that has been read.',
    ['resource'],
  );
  metrics.collect(() => {
    inFlight.set({ request_kind: 'readOnly' }, flow.running.readOnly);
    inFlight.set({ request_kind: 'mutating' }, flow.running.mutating);
    long.set({ component: 'apiserver' }, flow.streams);
    objects.clear();
    for (const { kind, count } of storage.counts())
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
    storeBuckets,
  );
  const timed = async <T>(operation: string, work: Promise<T>): Promise<T> => {
    const startedMs = world.clock.monotonicMs();
    try {
      return await work;
    } finally {
      durations.observe({ operation }, (world.clock.monotonicMs() - startedMs) / 1000);
    }
  };
  return {
    range: (request, options) =>
      timed(request.rangeEnd === undefined ? 'get' : 'list', store.range(request, options)),
    txn: (request, options) => timed('txn', store.txn(request, options)),
    watch: (request, options) => store.watch(request, options),
    compact: (revision, options) => timed('compact', store.compact(revision, options)),
    leaseGrant: (request, options) => store.leaseGrant(request, options),
    leaseRevoke: (id, options) => store.leaseRevoke(id, options),
    leaseKeepAlive: (id, options) => store.leaseKeepAlive(id, options),
    leaseTimeToLive: (id, options) => store.leaseTimeToLive(id, options),
    leaseLeases: (options) => store.leaseLeases(options),
    status: (options) => store.status(options),
    close: () => store.close(),
  };
}

const verbs: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT' };

function labelsOf(info: RequestInfo, apply: boolean, dryRun: boolean) {
  const verb = apply ? 'APPLY' : (verbs[info.verb] ?? info.verb.toUpperCase());
  const dry = dryRun ? 'All' : '';
  const component = 'apiserver';
  // Each property is written out, because spreading objects took a fiftieth of a request's time.
  if (!info.resource || info.kind === undefined)
    return {
      verb,
      dry_run: dry,
      component,
      group: '',
      version: '',
      resource: '',
      subresource: '',
      scope: '',
    };
  const { group, version, resourceName: resource, namespace, name } = info;
  const isKnown =
    info.subresource !== '' &&
    info.kind.subresources.some((subresource) => subresource.name === info.subresource);
  const subresource = isKnown ? info.subresource : '';
  const scope =
    name !== '' || info.verb === 'create' ? 'resource' : namespace === '' ? 'cluster' : 'namespace';
  return { verb, dry_run: dry, component, group, version, resource, subresource, scope };
}
