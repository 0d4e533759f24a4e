// The periods in which incidents can make a Service fail, from the most certain explanation to the least.

import { isOnServicePath, type MeasuredService } from '../availability/measure.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isAbout } from '../model/events.js';
import type { Disturbance } from '../model/failures.js';
import { clipSpans, covers, forever, overlap, type Span, widenSpan } from '../model/spans.js';
import { detectionMs, sampleGapMs, simultaneousMs } from '../model/tolerances.js';
import type { Risk, RiskTable } from './attribution.js';
import type { IncidentGraph, Incidents } from './graph.js';
import { type Progress, threatensTraffic } from './progress.js';

/**
 * Failures outlast their cause: proxies learn of a new endpoint with a delay, a pod without a probe is ready
 * before it listens, and a resumed proxy first works through its queue.
 */
export const serviceTiming = { holdMs: sampleGapMs, gapMs: sampleGapMs } as const;

export interface RiskContext extends Incidents {
  readonly model: ClusterModel;
  readonly progress: ReadonlyMap<IncidentGraph, Progress>;
}

type ServiceRisk = Risk<IncidentGraph>;

export function serviceRisks(measured: MeasuredService, context: RiskContext): RiskTable<IncidentGraph> {
  const { service, empty, stopped, disturbed, outages } = measured;
  const { model, graphs, ownerOf } = context;
  const toRisks = (disturbances: readonly Disturbance[]): ServiceRisk[] =>
    disturbances.flatMap(({ onset, fromMs, toMs }) => {
      const owner = ownerOf(onset);
      return owner ? { owner, fromMs, toMs, onsetMs: onset.timeMs, leadMs: simultaneousMs } : [];
    });
  const events = graphs.flatMap((graph) => graph.eventsAbout(service));
  const deadPods = disturbed.filter(({ stopsPods }) => stopsPods);
  return [
    // A Service that is scaled to zero recovers without regaining an endpoint.
    empty.flatMap((span) => recoveriesIn(span, events)),
    toRisks(stopped.flatMap((span) => clipSpans(deadPods, span))),
    empty.flatMap((span) => lostEndpointRisks(span, events, context)),
    // The last endpoint was lost while a fault affected its pod.
    toRisks(
      empty.flatMap((span) =>
        disturbed.filter((cause) => covers(cause, span.fromMs)).map(({ onset }) => ({ ...span, onset })),
      ),
    ),
    // Nothing below explains why a Service has no pods, as in a rollout. Earlier failures keep their cause.
    empty
      .filter(({ fromMs }) => outages.some((outage) => Math.abs(outage.fromMs - fromMs) <= sampleGapMs))
      .map((span) => ({ ...span, owner: undefined, leadMs: sampleGapMs })),
    toRisks(
      model.totalFailures.filter(({ componentKind: kind }) => kind !== 'dns' && isOnServicePath(kind, model)),
    ),
    reportedRisks(measured, context),
    toRisks(disturbed),
    trafficRisks(measured, context),
  ];
}

function recoveriesIn(span: Span, events: readonly Event[]): ServiceRisk[] {
  const failuresMs = events.flatMap((event) => (is(event, 'app.failing') ? event.timeMs : []));
  return events
    .filter((event) => is(event, 'app.recovered') && covers(widenSpan(span, -1, -sampleGapMs), event.timeMs))
    .map(({ timeMs: fromMs }) => {
      const toMs = Math.min(span.toMs, ...failuresMs.filter((timeMs) => timeMs > fromMs));
      return { owner: undefined, fromMs, toMs };
    });
}

/** A period without endpoints belongs to the incident that removed the last one, or reported the outage. */
function lostEndpointRisks(span: Span, events: readonly Event[], { ownerOf }: Incidents): ServiceRisk[] {
  return events.flatMap((event) => {
    const isAtStart = Math.abs(event.timeMs - span.fromMs) < sampleGapMs;
    const explains = is(event, 'app.failing')
      ? isAtStart || covers(span, event.timeMs)
      : is(event, 'endpoint.removed') && isAtStart;
    const owner = explains ? ownerOf(event) : undefined;
    if (owner === undefined) return [];
    const fromMs = Math.max(span.fromMs, owner.startMs - sampleGapMs);
    return { owner, fromMs, toMs: span.toMs, onsetMs: event.timeMs, leadMs: sampleGapMs };
  });
}

function earliestEffectMs({ root, startMs }: IncidentGraph): number {
  const leadMs = isAbout(root, 'app', 'container') ? sampleGapMs : simultaneousMs;
  return Math.min(startMs, root.earliestMs) - leadMs;
}

/** Returns the incidents that have events about the Service, until the last of these events. */
function reportedRisks({ service }: MeasuredService, { progress }: RiskContext): ServiceRisk[] {
  return [...progress].flatMap(([owner, { open }]) => {
    const lastEvent = owner
      .eventsAbout(service)
      .findLast((event) => !is(event, 'endpoint.added', 'proxy.added'));
    if (lastEvent === undefined) return [];
    const isOpen = open.some(({ type, name }) => type === 'appFailing' && name === `service/${service}`);
    const toMs = isOpen ? forever : lastEvent.timeMs + sampleGapMs;
    return { owner, fromMs: earliestEffectMs(owner), toMs, onsetMs: owner.startMs };
  });
}

/** Returns the incidents on the path of the traffic, unless the Service was already failing before them. */
function trafficRisks({ failing }: MeasuredService, { progress }: RiskContext): ServiceRisk[] {
  return [...progress].flatMap(([owner, { exposedUntilMs }]) => {
    const fromMs = earliestEffectMs(owner);
    const before = { fromMs: fromMs - detectionMs, toMs: fromMs };
    if (!threatensTraffic(owner) || failing.some((span) => overlap(span, before))) return [];
    return { owner, fromMs, toMs: exposedUntilMs + sampleGapMs, onsetMs: owner.startMs };
  });
}
