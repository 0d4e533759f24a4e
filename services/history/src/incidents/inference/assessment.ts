import type { IncidentState } from '@kubelab/history/incidents';
import { isOnServicePath, type Measurements } from '../availability/measure.js';
import type { ProxyOutage } from '../availability/node-proxies.js';
import type { ClusterModel, TotalFailure } from '../model/cluster-model.js';
import type { Condition } from '../model/conditions.js';
import { type Event, is, isAbout, isPauseCommand, serviceIn } from '../model/events.js';
import { actsOnRequests, type Disturbance } from '../model/failures.js';
import { isComponentKind } from '../model/names.js';
import { covers, forever, mergeSpans, overlap, type Span } from '../model/spans.js';
import {
  detectionMs,
  longestTimeoutMs,
  reactionMs,
  sampleGapMs,
  simultaneousMs,
  timingErrorMs,
} from '../model/tolerances.js';
import { type ApiImpact, attributeApiOutages, isLasting } from './api-impact.js';
import { fatalConditionsOf } from './api-risks.js';
import { contributorsTo, type Delay, findDelays } from './delays.js';
import type { IncidentGraph, Incidents } from './graph.js';
import { clipMeasurements, type Observed } from './observed.js';
import { type Progress, progressOf, threatensTraffic } from './progress.js';
import { attributeServiceOutages, partsIn, type ServiceImpact } from './service-impact.js';
import { type Throttling, throttlingOf } from './throttling.js';

/** The effects of an incident. */
interface Impact {
  readonly graph: IncidentGraph;
  readonly progress: Progress;
  readonly api: ApiImpact;
  readonly services: readonly ServiceImpact[];
  readonly totalFailures: readonly TotalFailure[];
  readonly proxyOutages: readonly ProxyOutage[];
  /** Outages that only a scenario's own checks can see, such as HTTP errors. */
  readonly failedChecks: readonly Disturbance[];
  /** The Services, Ingresses and workloads that history-0 has diagnosed as broken. */
  readonly symptoms: readonly Condition[];
  readonly throttling: Throttling | undefined;
}

/** All conclusions about one incident. The report only formats them as text. */
export interface Assessment extends Impact {
  readonly state: IncidentState;
  /**
   * The incident has open conditions while the history service cannot store events, so a recovery would go
   * unnoticed.
   */
  readonly isStale: boolean;
  /** The whole cluster was down during the incident, so nothing could update the endpoints. */
  readonly overlapsClusterCrash: boolean;
  /** When the incident's last outage ended. Undefined if an outage continues, or if there was no outage. */
  readonly servedMs: number | undefined;
  /** The periods in which other incidents blocked the recovery. */
  readonly delays: readonly Delay[];
  /** The other incidents whose failures add up to this one's lost quorum, or to its loss of all instances. */
  readonly contributors: readonly IncidentGraph[];
  /** The Services whose outage another incident caused, while this one blocked their recovery. */
  readonly prolongedServices: readonly string[];
  /** The Services whose requests failed during this incident, although no incident accounts for that. */
  readonly unexplainedServices: readonly string[];
  /** The events at which the report's main cause-and-effect chain ends. */
  readonly outcomes: readonly Event[];
  readonly observed: Observed;
}

export interface Assessments {
  readonly assessments: readonly Assessment[];
  /** The pieces of outages that belong to no incident. `target` is `api` or `service/NAMESPACE/NAME`. */
  readonly unexplained: readonly { readonly target: string; readonly spans: readonly Span[] }[];
}

/**
 * Determines each incident's state (ongoing, recovered or resolved) and its impact on the API and Services.
 */
export function assess(model: ClusterModel, measurements: Measurements, incidents: Incidents): Assessments {
  const { graphs, ownerOf } = incidents;
  const progressByGraph = new Map(graphs.map((graph) => [graph, progressOf(graph, graphs)]));
  const apiImpactOf = attributeApiOutages(model, measurements.api, incidents);
  const riskContext = { ...incidents, model, progress: progressByGraph };
  const { impacts: serviceImpacts, unexplained } = attributeServiceOutages(
    measurements.services,
    riskContext,
  );
  const clusterCrashes = model.events.filter((event) => is(event, 'cluster.ended'));
  const delays = findDelays(graphs, model);
  const assessments = [...progressByGraph].map(([graph, progress]): Assessment => {
    const appFailures = graph.conditionsOf('appFailing');
    const impact: Impact = {
      graph,
      progress,
      api: apiImpactOf(graph),
      services: serviceImpacts.list(graph).toSorted((a, b) => b.failed - a.failed),
      totalFailures: model.totalFailures.filter(({ onset }) => ownerOf(onset) === graph),
      proxyOutages: measurements.proxyOutages.filter(({ onset }) => ownerOf(onset) === graph),
      failedChecks: appFailures.filter(({ onset }) => isComponentKind(onset.instance, 'chaos')),
      symptoms: appFailures.filter(({ onset }) => !isComponentKind(onset.instance, 'chaos')),
      throttling: throttlingOf(graph, model),
    };
    for (const { switchover } of impact.services)
      if (switchover !== undefined) graph.add(switchover, [{ cause: graph.root, rule: 'switchover' }]);
    const endMs = outageEndMs(impact, model);
    const isStale = model.evidence.notStoringSinceMs !== undefined && progress.open.length > 0;
    // Without new events, neither a recovery nor the end of an outage can be confirmed.
    const isUndecided = isStale && progress.recovery === undefined && endMs === undefined;
    const state = isUndecided ? 'ongoing' : stateOf(impact, endMs, model);
    // While pods are still missing, more connections may fail.
    const isFinal =
      state !== 'ongoing' ||
      (impact.services.length === 0 && !threatensTraffic(graph) && !hasFailingService(impact));
    const apiEndsMs = [...impact.api.writes, ...impact.api.slowAfterwards].map((span) => span.toMs);
    const toMs = Math.max(progress.exposedUntilMs, endMs ?? 0, graph.startMs, ...apiEndsMs);
    const period = { fromMs: graph.startMs, toMs: toMs + sampleGapMs };
    return {
      ...impact,
      state,
      isStale,
      overlapsClusterCrash: clusterCrashes.some(
        ({ timeMs, untilMs = timeMs }) => timeMs <= toMs && graph.startMs <= untilMs,
      ),
      servedMs: isFinal && endMs !== forever ? endMs : undefined,
      delays: delays.filter(({ delayed }) => delayed === graph),
      contributors: contributorsTo(graph, graphs),
      prolongedServices: delays
        .filter(({ cause }) => cause === graph)
        .flatMap((delay) => servicesDownIn(delay, serviceImpacts.list(delay.delayed))),
      outcomes: outcomesOf(impact, endMs),
      unexplainedServices: unexplained
        .filter(({ measured, spans }) =>
          partsIn(measured.failing, spans).some((span) => overlap(span, period)),
        )
        .map(({ measured }) => measured.service),
      observed: clipMeasurements(period, measurements, model),
    };
  });
  return {
    assessments,
    unexplained: [
      { target: 'api', spans: apiImpactOf(undefined).writes },
      ...unexplained.map(({ measured, spans }) => ({ target: `service/${measured.service}`, spans })),
    ],
  };
}

/**
 * Returns when the incident's outages ended, or undefined if it caused none. Only the first API stall counts,
 * except in a CPU shortage, which causes repeated stalls.
 */
function outageEndMs(impact: Impact, model: ClusterModel): number | undefined {
  const { graph, api, services, failedChecks, proxyOutages, totalFailures } = impact;
  if (mayStallAgain(impact, model)) return forever;
  const stalls = mergeSpans(api.writes, 2 * simultaneousMs)
    .slice(0, graph.has('machine.overloaded') ? undefined : 1)
    // A later incident may have taken over the outage.
    .map((stall) => model.api.writes.find((outage) => covers(outage, stall.toMs)) ?? stall);
  const outages = [
    ...stalls,
    ...api.slowAfterwards.filter(isLasting),
    ...failedChecks,
    ...proxyOutages,
    ...services.flatMap((service) => service.outages),
  ];
  if (outages.length === 0) return undefined;
  // Running pods serve no clients until the network path to them has also recovered.
  const networkPathFailures = totalFailures.filter(({ componentKind }) =>
    isOnServicePath(componentKind, model),
  );
  return Math.max(graph.startMs, ...[...outages, ...networkPathFailures].map(({ toMs }) => toMs));
}

/** One success ends a stall. While its cause persists, that may only be the gap before the next one. */
function mayStallAgain({ api, progress }: Impact, { evidence }: ClusterModel): boolean {
  const last = api.writes.at(-1);
  if (last === undefined || progress.open.length === 0) return false;
  const hasRecurred = api.writes.length > 1;
  const isFaultActive = progress.open.some(({ type }) => type === 'faultActive');
  const quietMs = hasRecurred && isFaultActive ? detectionMs : timingErrorMs;
  return (hasRecurred || isFaultActive) && evidence.nowMs < last.toMs + quietMs;
}

function servicesDownIn(period: Span, services: readonly ServiceImpact[]): string[] {
  return services
    .filter(({ outages }) => outages.some((span) => overlap(span, period)))
    .map(({ measured }) => measured.service);
}

/** Whether the outage of the Service with this subject has ended, but no client has connected since. */
export function isUnconfirmed(subject: string, services: readonly ServiceImpact[]): boolean {
  return services.some(
    ({ measured, outages, isRecoveryObserved }) =>
      subject === `service/${measured.service}` && !isRecoveryObserved && outages.at(-1)?.toMs !== forever,
  );
}

function hasFailingService({ symptoms, services }: Impact): boolean {
  return symptoms.some(
    ({ onset: { subject }, toMs }) =>
      toMs === forever && /^(service|ingress)\//.test(subject) && !isUnconfirmed(subject, services),
  );
}

function stateOf(impact: Impact, endMs: number | undefined, model: ClusterModel): IncidentState {
  const { graph, progress, api, totalFailures, throttling } = impact;
  const { blocker, recovery, repair, open } = progress;
  const isLasting = [...totalFailures, ...api.writes, throttling].some((span) => span?.toMs === forever);
  if (isLasting || blocker !== undefined || endMs === forever || hasFailingService(impact)) return 'ongoing';
  // The incident stays ongoing for as long as components may still report their reactions or the true cause.
  const deadlines = [(recovery?.timeMs ?? 0) + simultaneousMs];
  if (isAbout(graph.root, 'raft')) deadlines.push(graph.startMs + detectionMs);
  // The API endpoint reports only afterwards how long a resumed apiserver kept new connections waiting.
  if (graph.events('component.silent').some(({ name }) => isComponentKind(name, 'apiserver')))
    deadlines.push((api.writes.at(-1)?.toMs ?? 0) + timingErrorMs);
  if (open.length === 0 && repair === undefined)
    deadlines.push(graph.startMs + reactionMs, graph.lastMs + simultaneousMs);
  if (open.length > 0 && recovery === undefined && endMs === undefined)
    deadlines.push(detectionDeadlineMs(graph));
  // Pods that were never ready open no condition until they are evicted.
  if (open.length > 0 && !graph.has('pod.evicted'))
    deadlines.push(...graph.events('node.tainted').map(({ untilMs = 0 }) => untilMs + detectionMs));
  // During a fault on requests, the new holder of a Lease may yet report that it cannot list a kind.
  for (const { timeMs } of graph.events('lease.acquired'))
    if (model.actions.some((action) => actsOnRequests(action) && covers(action, timeMs)))
      deadlines.push(timeMs + detectionMs);
  if (model.evidence.nowMs < Math.max(...deadlines)) return 'ongoing';
  return open.length === 0 ? 'resolved' : 'recovered';
}

/**
 * Returns the time by which other components must have noticed the failure. They notice an exit immediately,
 * and everything else only through timeouts.
 */
function detectionDeadlineMs(graph: IncidentGraph): number {
  const isDetectedByTimeout = (event: Event) =>
    is(event, 'component.silent', 'fault.injected') || isPauseCommand(event);
  const lastFailure =
    [...graph.links.keys()].findLast((event) => isDetectedByTimeout(event) || is(event, 'component.ended')) ??
    graph.root;
  return lastFailure.timeMs + (isDetectedByTimeout(lastFailure) ? longestTimeoutMs : reactionMs);
}

/**
 * Returns the step with which a proxy ended a Service's outage, unless the incident's recovery did that. The
 * proxy may have dropped the dead pods, added another pod, or taken over the address of a dead proxy.
 */
function findRerouting({ graph, progress }: Impact, { measured, outages }: ServiceImpact): Event | undefined {
  const endMs = outages.at(-1)?.toMs ?? forever;
  const distanceMs = ({ timeMs }: Event) => Math.abs(timeMs - endMs);
  const { recovery } = progress;
  const isRecoveryRelevant = recovery && (serviceIn(recovery) ?? measured.service) === measured.service;
  if (isRecoveryRelevant && distanceMs(recovery) <= sampleGapMs) return undefined;
  return [...graph.eventsAbout(measured.service), ...graph.events('proxy.tookOver')]
    .filter((event) => isAbout(event, 'proxy') && distanceMs(event) <= sampleGapMs)
    .sort((a, b) => distanceMs(a) - distanceMs(b))[0];
}

/**
 * Chooses the events that end the main cause-and-effect chain. The first non-empty list of candidates wins.
 */
function outcomesOf(impact: Impact, endMs = forever): Event[] {
  const { graph, progress, api, services } = impact;
  const events = [...graph.links.keys()];
  const findLastEvents = (...kinds: readonly Event['kind'][]) =>
    kinds.flatMap(
      (kind) => events.findLast((event) => is(event, kind) && event.timeMs <= endMs + simultaneousMs) ?? [],
    );
  const { blocker, recovery, repair } = progress;
  const lastStep =
    blocker?.onset ?? recovery ?? graph.events('container.crashed').at(-1) ?? repair ?? events.at(-1);
  const reroutings = services.flatMap((service) => findRerouting(impact, service) ?? []);
  // The pod of a Service that stayed up became ready just as the outage of another Service ended.
  const isCoincidence =
    lastStep !== undefined &&
    !services.some(({ measured }) => measured.service === (serviceIn(lastStep) ?? measured.service)) &&
    reroutings.some(({ timeMs }) => Math.abs(timeMs - lastStep.timeMs) <= sampleGapMs);
  const apiSteps = [
    ...graph.events('raft.transferStarted', 'raft.transferFailed'),
    ...findLastEvents('raft.majorityLost', 'raft.committed'),
    fatalConditionsOf(graph).at(-1)?.closedBy ?? [],
  ];
  const candidates = [
    graph.events('service.switched'),
    // Clients of the API wait for etcd and the apiservers, not for Leases.
    api.writes.length > 0 && services.length === 0 ? apiSteps.flat() : [],
    graph.has('app.changed') ? findLastEvents('app.failing', 'app.recovered') : [],
    lastStep === undefined || isCoincidence ? reroutings : [...reroutings, lastStep],
  ];
  return candidates.find((list) => list.length > 0) ?? [];
}
