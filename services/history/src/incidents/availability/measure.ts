import type { Backends, ConnectionCount, ServiceAvailability } from '@kubelab/history/availability';
import type { ClusterModel, TotalFailure } from '../model/cluster-model.js';
import { is, serviceIn } from '../model/events.js';
import { actsOnRequests } from '../model/failures.js';
import { membershipsOf } from '../model/membership.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind } from '../model/names.js';
import { hasSuccessWithin, mergeSamples } from '../model/samples.js';
import {
  forever,
  intersectSpans,
  mergeSpans,
  overlap,
  type Span,
  subtractSpans,
  widenSpan,
} from '../model/spans.js';
import { reactionMs, sampleGapMs } from '../model/tolerances.js';
import { type BackendHealth, backendHealthOf, podDisturbancesIn } from './backends.js';
import { type BlindSpot, blindSpotsIn } from './blind-spots.js';
import { allProbesFailingPeriodsOf } from './failing-probes.js';
import { type ProxyOutage, proxyOutagesIn } from './node-proxies.js';
import { podRestartsOf } from './pod-restarts.js';
import { failingPeriodsOf, type SampleContext, succeedingPeriodsOf } from './sample-periods.js';
import { type StateObservation, statesFrom, type TargetStates } from './states.js';

export interface MeasuredService extends ServiceAvailability, BackendHealth {
  /** Connection counts, socket observations and client observations. */
  readonly samples: readonly ConnectionCount[];
  readonly ports: readonly TargetStates[];
  /** The periods in which clients observed failures. */
  readonly failing: readonly Span[];
  /** The periods in which the Service had no working pod, or was `failing`. */
  readonly outages: readonly Span[];
  /** The periods in which a test client got responses. */
  readonly clientServed: readonly Span[];
  /**
   * The periods in which all endpoints of the Service were about to be removed because of their readiness
   * probes.
   */
  readonly unprobed: readonly Span[];
  /**
   * The periods in which a proxy waited long for a CPU. It then forwards queued connections whose clients may
   * have given up. It counts them as successes or, for HTTP and TLS, not at all.
   */
  readonly queued: readonly Span[];
}

/** The results that clients observed over time, whatever the cause. */
export interface Measurements {
  readonly api: TargetStates;
  /** The load balancer and DNS. Successful requests to them are not measured. */
  readonly gateways: readonly TargetStates[];
  readonly services: readonly MeasuredService[];
  readonly blindSpots: readonly BlindSpot[];
  readonly proxyOutages: readonly ProxyOutage[];
}

export function targetsOf({ api, gateways, services }: Measurements): TargetStates[] {
  return [api, ...gateways, ...services.flatMap(({ ports }) => ports)];
}

/** Computes when the API, the gateways and each Service were up, down or not observed. */
export function measureAvailability(model: ClusterModel): Measurements {
  const { services, isProxyInKernel, nowMs } = model.evidence;
  const blindSpots = blindSpotsIn(model);
  const disturbances = podDisturbancesIn(model);
  const notReadyByPod = Multimap.of(model.events, (event) => (is(event, 'pod.notReady') ? [event.name] : []));
  const noProxySpans = isProxyInKernel ? [] : totalOutagesOf(model, 'kube-proxy');
  const unobservedSpans = blindSpots.filter(({ hides }) => hides !== 'api');
  const routingEvents = Multimap.of(model.events, (event) =>
    is(event, 'endpoint.added', 'endpoint.removed', 'proxy.added') ? [serviceIn(event)] : [],
  );
  const queued = longProxyWaitsIn(model);
  return {
    api: { target: 'api', spans: statesFrom(apiObservations(model, blindSpots)) },
    gateways: ['load-balancer', 'dns'].map((target) => ({
      target,
      spans: statesFrom([{ state: 'down', method: 'components', spans: totalOutagesOf(model, target) }]),
    })),
    services: services.map((service) => {
      const causes = [...disturbances, ...podRestartsOf(service, disturbances, model)];
      const health = backendHealthOf(service, causes, routingEvents.list(service.service), nowMs);
      const unprobed = allProbesFailingPeriodsOf(service, notReadyByPod);
      const samples = [...service.connections, ...(service.observations ?? [])];
      const hasClient = samples.some(({ method }) => method === 'client');
      const sampleContext = { silences: hasClient ? [] : health.disturbed, nowMs };
      const portNames = [...new Set(samples.flatMap(({ port }) => port || []))];
      // A sample without a port name may concern any port.
      const samplesByPort = Multimap.of(samples, ({ port }) =>
        port || portNames.length === 0 ? [port || undefined] : portNames,
      );
      const ports = (samplesByPort.size === 0 ? [undefined] : [...samplesByPort.keys()]).map((port) => {
        const observations: StateObservation[] = [
          { state: 'down', method: 'endpoints', spans: health.empty },
          // Clients of a headless Service need no kube-proxy.
          { state: 'down', method: 'components', spans: service.connections.length > 0 ? noProxySpans : [] },
          { state: 'down', method: 'components', spans: health.stopped },
          ...sampleObservations(samplesByPort.list(port), {
            ...health,
            backends: service.backends ?? [],
            unobservedSpans: [...unobservedSpans, ...unprobed, ...queued],
            ...sampleContext,
          }),
        ];
        return { target: `service/${service.service}`, port, spans: statesFrom(observations) };
      });
      const clientSuccesses = samples.filter(({ method, succeeded }) => method === 'client' && succeeded > 0);
      const failing = failingPeriodsOf(samples, sampleContext);
      return {
        ...service,
        ...health,
        samples,
        failing,
        outages: mergeSpans([...health.empty, ...health.stopped, ...failing]),
        ports,
        unprobed,
        queued,
        clientServed: mergeSamples(clientSuccesses, nowMs),
      };
    }),
    blindSpots,
    proxyOutages: proxyOutagesIn(model, disturbances),
  };
}

function longProxyWaitsIn(model: ClusterModel): Span[] {
  const isProxy = (name: string) =>
    ['kube-proxy', 'load-balancer'].some(
      (kind) => isComponentKind(name, kind) && isOnServicePath(kind, model),
    );
  return mergeSpans(
    model.cpuShortages.filter(
      ({ onset, fromMs, toMs }) => isProxy(onset.instance) && toMs - fromMs >= reactionMs,
    ),
  );
}

/** Whether Services or their names are unreachable while no component of this kind is running. */
export function isOnServicePath(kind: string, { evidence }: ClusterModel): boolean {
  return kind === 'kube-proxy' ? !evidence.isProxyInKernel : ['load-balancer', 'dns'].includes(kind);
}

function totalOutagesOf({ totalFailures, briefPauses }: ClusterModel, kind: string): TotalFailure[] {
  return totalFailures.filter(
    ({ componentKind, onset }) => componentKind === kind && !briefPauses.has(onset),
  );
}

/**
 * Derives API availability from etcd requests. A running apiserver sends a request to etcd at least every 2
 * s, and reports each one that stalls. `api.writes` holds the periods in which writes were unavailable.
 */
function apiObservations(model: ClusterModel, blindSpots: readonly BlindSpot[]): StateObservation[] {
  const { api, events, shutdowns, actions, evidence } = model;
  const apiserverPeriods = membershipsOf('apiserver', events, evidence.components).filter(
    ({ names }) => names.length > 0,
  );
  const shutdownPeriods = shutdowns.map(({ timeMs }) => ({
    fromMs: timeMs,
    toMs: events.find((event) => is(event, 'api.served') && event.timeMs > timeMs)?.timeMs ?? forever,
  }));
  // A paused API endpoint resumes with a queue of connections. Requests to etcd do not show how long new
  // clients wait behind it.
  const endpointBacklogs = totalOutagesOf(model, 'endpoint')
    .filter(({ onset }) => is(onset, 'component.silent') && onset.untilMs !== undefined)
    .map(({ toMs }) => ({ fromMs: toMs, toMs: toMs + sampleGapMs }));
  const unobservedSpans = [
    ...blindSpots.filter(({ hides }) => hides !== 'services'),
    ...endpointBacklogs,
    ...shutdownPeriods,
    // A fault may reject requests before they reach etcd.
    ...actions.filter(actsOnRequests),
  ];
  // `endpoint` is the component in front of the apiservers, through which clients reach the API.
  const noServerSpans = ['apiserver', 'endpoint'].flatMap((kind) => totalOutagesOf(model, kind));
  const connectionOutages = [...api.refusedSpans, ...api.unansweredSpans];
  return [
    {
      state: 'up',
      method: 'etcd-requests',
      spans: subtractSpans(apiserverPeriods, [...unobservedSpans, ...api.writes]),
    },
    {
      state: 'down',
      method: 'etcd-requests',
      spans: subtractSpans(api.writes, [...noServerSpans, ...connectionOutages]),
    },
    { state: 'down', method: 'components', spans: intersectSpans([api.writes, noServerSpans]) },
    { state: 'down', method: 'connections', spans: connectionOutages },
  ];
}

/** Whether these failures were brief, and the Service lost some of its endpoints then, but not all. */
function isBriefPartialLoss({ fromMs, toMs }: Span, backends: readonly Backends[]): boolean {
  if (toMs - fromMs > reactionMs) return false;
  const pods = backends.findLast(({ timeMs }) => timeMs < fromMs - reactionMs)?.pods ?? [];
  const later = backends.filter(({ timeMs }) => fromMs - reactionMs <= timeMs && timeMs <= toMs + reactionMs);
  const kept = pods.filter((pod) => later.every((list) => list.pods.includes(pod)));
  return kept.length > 0 && kept.length < pods.length;
}

function sampleObservations(
  samples: readonly ConnectionCount[],
  context: BackendHealth &
    SampleContext & { readonly unobservedSpans: readonly Span[]; readonly backends: readonly Backends[] },
): StateObservation[] {
  const { unobservedSpans, disturbed, allDisturbed, stopped } = context;
  // The kernel accepts connections for a frozen pod. Only a client can tell whether such a pod responds.
  const uncertainSpans = [
    ...subtractSpans([...unobservedSpans, ...disturbed], failingPeriodsOf(samples, context)),
    ...stopped,
  ];
  const samplesByMethod = Multimap.of(samples, ({ method }) => [method ?? ('connections' as const)]);
  return [...samplesByMethod].flatMap(([method, methodSamples]): StateObservation[] => {
    const failures = failingPeriodsOf(methodSamples, context);
    const successes = methodSamples.filter(({ succeeded }) => succeeded > 0);
    // A count with both outcomes does not date its successes. A pod that remained can have served them.
    const isPartial = (run: Span, sample: ConnectionCount) =>
      hasSuccessWithin(run, sample) ||
      (method === 'connections' &&
        sample.failed > 0 &&
        overlap(run, sample) &&
        isBriefPartialLoss(run, context.backends));
    const totalOutages = failures.filter((run) => !successes.some((sample) => isPartial(run, sample)));
    // kube-proxy may accept a connection for a pod that is unreachable.
    const unprovenSpans = method === 'connections' ? allDisturbed : [];
    const successSpans = succeedingPeriodsOf(methodSamples, context).map((run) => widenSpan(run, 0, 1));
    return [
      { state: 'down', method, spans: failures },
      {
        state: 'up',
        method,
        spans: subtractSpans(
          successSpans,
          method === 'client' ? totalOutages : [...totalOutages, ...uncertainSpans, ...unprovenSpans],
        ),
      },
    ];
  });
}
