import type { ConnectionCount } from '@kubelab/history/availability';
import { systemServices } from '@kubelab/telemetry/connections';
import type { MeasuredService } from '../availability/measure.js';
import { pointsIn, readyEndpointCountsIn } from '../availability/readiness.js';
import { createEvent, type Event, is, isAbout } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind } from '../model/names.js';
import { failedPeriod, mergeSamples } from '../model/samples.js';
import { covers, forever, mergeSpans, type Span, subtractSpans, widenSpan } from '../model/spans.js';
import { detectionMs, inFlightMs, sampleGapMs, simultaneousMs } from '../model/tolerances.js';
import type { IncidentGraph, Incidents } from './graph.js';
import { type Progress, threatensTraffic } from './progress.js';

/** The outage of one Service that one incident has caused. */
export interface ServiceImpact {
  readonly measured: MeasuredService;
  /** The periods in which the Service had no ready endpoint, or only dead or frozen ones. */
  readonly noPod: readonly Span[];
  /** The periods in which clients observed failures. */
  readonly failing: readonly Span[];
  /** The union of `noPod` and `failing`. */
  readonly down: readonly Span[];
  /** Periods just before an outage, in which it may already have begun. */
  readonly possiblyDown: readonly Span[];
  /** The samples with failures. */
  readonly failures: readonly ConnectionCount[];
  /** The numbers of new connections that failed and that succeeded during the failing periods. */
  readonly failed: number;
  readonly succeeded: number;
  /** The nodes or pods that could not reach the Service although its pods were healthy. Otherwise empty. */
  readonly callers: readonly string[];
  /** A success was observed after the outage. */
  readonly isRecoveryObserved: boolean;
  /** The Service recovered by switching to pods that were already running. */
  readonly switchover: Event | undefined;
}

interface Context extends Incidents {
  readonly progress: ReadonlyMap<IncidentGraph, Progress>;
  /** The events `pod.created` by pod, including those that belong to no incident. */
  readonly podCreations: Multimap<string, Event>;
  readonly nowMs: number;
}

type AttributedSpan = Span & { readonly graph: IncidentGraph | undefined };

const overlapsOrAdjoins = (a: Span, b: Span) => a.fromMs <= b.toMs && b.fromMs <= a.toMs;

/** Assigns each period without pods, and each failed sample, to at most one incident. */
export function attributeServiceOutages(
  services: readonly MeasuredService[],
  context: Context,
): Multimap<IncidentGraph, ServiceImpact> {
  const impacts = new Multimap<IncidentGraph, ServiceImpact>();
  for (const measured of services) {
    const failures = measured.samples.filter(({ failed }) => failed > 0);
    const podOutages = [...measured.stopped, ...measured.empty].map((span) =>
      attributeSpan(span, measured, context),
    );
    const riskPeriods = failures.length === 0 ? [] : findRiskPeriods(measured, failures, context);
    const failurePeriods = mergeSpans(failures.map(failedPeriod), sampleGapMs);
    const samplesByIncident = Multimap.of(failures, (sample) => {
      const period = failedPeriod(sample);
      const failurePeriod = failurePeriods.find((span) => overlapsOrAdjoins(span, period)) ?? period;
      // A pod outage outside all incidents, as in a rollout, cannot explain failures that began before it.
      const candidates = podOutages.filter(
        ({ graph, fromMs }) => graph !== undefined || fromMs <= failurePeriod.fromMs + sampleGapMs,
      );
      // Failures can outlast their cause: proxies learn of a new endpoint with a delay, a pod without a probe
      // is ready before it listens, and a resumed proxy first works through its queue.
      const attributedSpan =
        candidates.find((span) => overlapsOrAdjoins(span, period)) ??
        riskPeriods.findLast((span) => overlapsOrAdjoins(span, period)) ??
        candidates.findLast(
          (span) =>
            span.fromMs <= period.toMs && overlapsOrAdjoins(widenSpan(span, 0, sampleGapMs), failurePeriod),
        ) ??
        riskPeriods.findLast((span) => covers(span, failurePeriod.fromMs));
      return [attributedSpan?.graph];
    });
    for (const graph of new Set([...samplesByIncident.keys(), ...podOutages.map((span) => span.graph)])) {
      if (graph === undefined) continue;
      const outages = {
        podOutages: podOutages.filter((span) => span.graph === graph),
        failures: samplesByIncident.list(graph),
      };
      impacts.add(graph, computeImpact(measured, graph, { ...context, ...outages }));
    }
  }
  return impacts;
}

/** Returns, for each Service, the periods of the failed samples that belong to no incident. */
export function findUnexplainedFailures(
  services: readonly MeasuredService[],
  impacts: readonly ServiceImpact[],
): { service: string; spans: Span[] }[] {
  const explained = new Set(impacts.flatMap(({ failures }) => failures));
  return services.map(({ service, samples }) => ({
    service,
    spans: samples.filter((sample) => sample.failed > 0 && !explained.has(sample)).map(failedPeriod),
  }));
}

/**
 * Attributes the span to the incident that disturbed the last pod, removed its endpoint, or reported the
 * outage.
 */
function attributeSpan(span: Span, measured: MeasuredService, { graphs, ownerOf }: Context): AttributedSpan {
  const distance = ({ timeMs }: Event) => Math.abs(timeMs - span.fromMs);
  const [report] = graphs
    .flatMap((graph) => graph.eventsAbout(measured.service))
    .filter((event) => is(event, 'endpoint.removed', 'app.failing'))
    .filter(
      (event) => distance(event) < sampleGapMs || (is(event, 'app.failing') && covers(span, event.timeMs)),
    )
    .sort((a, b) => distance(a) - distance(b));
  const disturbance = measured.disturbed
    .filter((candidate) => covers(candidate, span.fromMs))
    .sort((a, b) => b.fromMs - a.fromMs)[0]?.onset;
  const cause = measured.stopped.includes(span) ? disturbance : (report ?? disturbance);
  const graph = cause && ownerOf(cause);
  if (graph === undefined) return { ...span, graph };
  const events = graph.eventsAbout(measured.service);
  // A reported recovery also ends the outage, because a Service that is scaled to zero never regains an
  // endpoint.
  const end =
    events.find(
      (event) => is(event, 'app.recovered') && covers(widenSpan(span, -1, -sampleGapMs), event.timeMs),
    ) ??
    events.find(
      (event) =>
        is(event, 'proxy.added') &&
        covers({ fromMs: span.toMs - inFlightMs, toMs: span.toMs + sampleGapMs }, event.timeMs),
    );
  const fromMs = Math.max(span.fromMs, graph.startMs - sampleGapMs);
  return { graph, fromMs, toMs: Math.max(fromMs, end?.timeMs ?? span.toMs) };
}

/** Returns the periods in which incidents can make connections fail, the most likely ones last. */
function findRiskPeriods(
  { service, disturbed }: MeasuredService,
  failures: readonly ConnectionCount[],
  { progress, ownerOf }: Context,
): AttributedSpan[] {
  const trafficRisks: AttributedSpan[] = [];
  const serviceRisks: AttributedSpan[] = [];
  for (const [graph, { open, exposure }] of progress) {
    const leadMs = isAbout(graph.root, 'app', 'container') ? sampleGapMs : simultaneousMs;
    const fromMs = Math.min(graph.startMs, graph.root.earliestMs) - leadMs;
    const lastServiceEvent = graph
      .eventsAbout(service)
      .findLast((event) => !is(event, 'endpoint.added', 'proxy.added'));
    if (lastServiceEvent !== undefined) {
      const isOpen = open.some(({ type, name }) => type === 'appFailing' && name === `service/${service}`);
      serviceRisks.push({ graph, fromMs, toMs: isOpen ? forever : lastServiceEvent.timeMs + sampleGapMs });
    }
    const before = { fromMs: fromMs - detectionMs, toMs: fromMs };
    if (threatensTraffic(graph) && !failures.some((sample) => covers(before, failedPeriod(sample).toMs))) {
      trafficRisks.push({ graph, fromMs, toMs: exposure.toMs + sampleGapMs });
    }
  }
  const podRisks = disturbed.map(({ onset, fromMs, toMs }) => ({ graph: ownerOf(onset), fromMs, toMs }));
  return [...trafficRisks, ...podRisks, ...serviceRisks];
}

function computeImpact(
  measured: MeasuredService,
  graph: IncidentGraph,
  {
    podOutages,
    failures,
    podCreations,
    nowMs,
  }: Context & { podOutages: readonly Span[]; failures: readonly ConnectionCount[] },
): ServiceImpact {
  const failing = mergeSamples(failures.map(failedPeriod), nowMs);
  const failedPorts = new Set(failures.map(({ port }) => port || undefined));
  const isRelevant = ({ port }: ConnectionCount) =>
    !port || failures.length === 0 || failedPorts.has(undefined) || failedPorts.has(port);
  const successes = measured.samples.filter((sample) => sample.succeeded > 0 && isRelevant(sample));
  const successesIn = (span: Span) =>
    successes.filter(({ fromMs, toMs }) => covers(span, fromMs) && covers(span, toMs));
  const isConnection = ({ method }: ConnectionCount) => method === undefined;
  // Dead pods count as ready until their node is declared lost.
  const noPod = mergeSpans(
    podOutages.map((span) => {
      const precedingSpan = {
        fromMs: (failing.find((failurePeriod) => covers(failurePeriod, span.fromMs)) ?? span).fromMs,
        toMs: span.fromMs,
      };
      return successesIn(precedingSpan).length > 0 ? span : { fromMs: precedingSpan.fromMs, toMs: span.toMs };
    }),
  );
  const down = mergeSpans([...noPod, ...failing], simultaneousMs);
  const endMs = Math.max(...down.map(({ toMs }) => toMs));
  const unprobedLeadIns = measured.unprobed.filter((precedingSpan) =>
    down.some((span) => overlapsOrAdjoins(widenSpan(precedingSpan, 0, simultaneousMs), span)),
  );
  const hasClientFailures = failures.some(({ method }) => method === 'client');
  return {
    measured,
    noPod,
    failing,
    down,
    possiblyDown: subtractSpans(unprobedLeadIns, down),
    failures,
    failed: failures.filter(isConnection).reduce((sum, { failed }) => sum + failed, 0),
    succeeded: failing
      .flatMap(successesIn)
      .filter(isConnection)
      .reduce((sum, { succeeded }) => sum + succeeded, 0),
    callers: hasClientFailures || noPod.length > 0 ? [] : inferPartitionedClients(measured, graph, endMs),
    isRecoveryObserved: successes.some(
      ({ toMs, method }) => toMs >= endMs && (method === 'client' || !hasClientFailures),
    ),
    switchover: detectSwitchover({ fromMs: graph.startMs, toMs: endMs + sampleGapMs }, measured, {
      graph,
      podCreations,
    }),
  };
}

/**
 * Infers which clients could not reach the Service, because samples do not identify clients. If a network
 * fault did not affect the Service's pods, its targets must be the clients.
 */
function inferPartitionedClients(measured: MeasuredService, graph: IncidentGraph, endMs: number): string[] {
  const { service, disturbed, backends = [] } = measured;
  const period = { fromMs: graph.startMs, toMs: endMs };
  const readiness = readyEndpointCountsIn(measured, period);
  const backendSnapshots = pointsIn(backends, period);
  const arePodsUnaffected =
    backendSnapshots.length > 0 &&
    backendSnapshots.every(({ nodes }) => nodes.length > 0) &&
    readiness?.lowest === readiness?.initial &&
    !disturbed.some((span) => overlapsOrAdjoins(span, period));
  const hasNoPods = service === systemServices.api || service === systemServices.dns;
  if (!arePodsUnaffected && !hasNoPods) return [];
  const { root } = graph;
  if (is(root, 'machine.silent')) return [root.name.replace('machine', 'node')];
  if (!is(root, 'fault.injected') || root.sendsSignals) return [];
  const nodes = root.includesPods ? root.targets.filter((name) => isComponentKind(name, 'kubelet')) : [];
  return [...nodes, ...(root.pods ?? [])];
}

/**
 * Detects a failover to pods that were already running. An application that elects its own primary redirects
 * its Service by writing Endpoints or pod labels.
 */
function detectSwitchover(
  outage: Span,
  { service, backends = [] }: MeasuredService,
  { graph, podCreations }: Pick<Context, 'podCreations'> & { graph: IncidentGraph },
): Event | undefined {
  const before = backends.findLast(({ timeMs }) => timeMs < outage.fromMs)?.pods ?? [];
  const after = backends.find(
    ({ timeMs, pods }) =>
      covers(outage, timeMs) && pods.length > 0 && !pods.some((pod) => before.includes(pod)),
  );
  if (before.length === 0 || after === undefined || graph.has('app.changed')) return undefined;
  const { timeMs, pods } = after;
  const hasNewPods = pods
    .flatMap((pod) => podCreations.list(pod))
    .some((event) => covers(outage, event.timeMs));
  if (hasNewPods || graph.events('pod.ready').some(({ name }) => pods.includes(name))) return undefined;
  return createEvent({
    kind: 'service.switched',
    instance: 'history-0',
    subject: `service/${service}`,
    timeMs,
    pods,
  });
}
