// Decides which incident caused each API outage. A disturbance is a period in which a fault or failure is
// active, and its `onset` is the event that began it. `ownerOf` returns the incident that an event belongs
// to.

import type { ApiOutages, Outage } from '../model/api-outages.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { createEvent, type Event, is, isAbout, isExit, roleOf } from '../model/events.js';
import type { Disturbance } from '../model/failures.js';
import { isComponentKind, servesApi } from '../model/names.js';
import {
  clipSpans,
  covers,
  forever,
  mergeSpans,
  overlap,
  type Span,
  subtractSpans,
  totalDurationMs,
  widenSpan,
} from '../model/spans.js';
import { expiryMs, inFlightMs, lateReportMs, reactionMs, timingErrorMs } from '../model/tolerances.js';
import { overloadOf } from './episodes.js';
import type { IncidentGraph, Incidents } from './graph.js';

/** The API outages that one incident has caused. */
export interface ApiImpact {
  readonly writes: Span[];
  readonly reads: Span[];
  readonly slow: ApiOutages['slowRequests'][number][];
  /** The write stalls of individual apiservers. */
  readonly byServer: (Span & { readonly server: string })[];
  readonly futileWaits: Disturbance[];
  /** The period after the last stall in which new requests were still slow. At most one span. */
  readonly slowAfterwards: Span[];
}

/** Possible causes of an API outage. Each list is sorted by time. */
interface Suspects {
  readonly failures: readonly Event[];
  readonly symptoms: readonly Event[];
  readonly commits: readonly Event[];
  /** A slow disk, a lossy link or an unresponsive member can stall writes at any time. */
  readonly lastingDisturbances: readonly Disturbance[];
  /** While an apiserver is down, the others get its clients, and may not keep up with new connections. */
  readonly overflows: readonly Disturbance[];
}

const componentsIn = ({ name, targets }: Event) => [name, ...targets];

function suspectsAmong(events: readonly Event[], { actions, failures, api }: ClusterModel): Suspects {
  const apiPathFailures = events.filter(
    (event) =>
      is(event, 'cluster.ended') ||
      (['action', 'failure'].includes(roleOf(event)) && componentsIn(event).some(servesApi)),
  );
  const lastingOnsets = new Set(
    apiPathFailures.filter((event) => is(event, 'fault.injected', 'component.silent')),
  );
  return {
    failures: apiPathFailures,
    symptoms: events.filter(
      (event) =>
        is(event, 'raft.majorityLost', 'raft.campaign') ||
        (isAbout(event, 'raft', 'api') && roleOf(event) === 'symptom'),
    ),
    commits: events.filter((event) => is(event, 'raft.committed')),
    lastingDisturbances: [...actions, ...failures]
      .filter(({ onset }) => lastingOnsets.has(onset))
      .sort((a, b) => a.fromMs - b.fromMs),
    overflows: failures
      .filter(
        ({ component, onset }) => isComponentKind(component, 'apiserver') && apiPathFailures.includes(onset),
      )
      .flatMap(({ onset, ...period }) =>
        clipSpans(api.unansweredSpans, period).map((span) => ({ onset, ...span })),
      ),
  };
}

/**
 * Returns the event that most likely caused an outage. Prefers a failure at the start of the outage, then a
 * symptom in Raft, then a lasting disturbance, then a missing apiserver.
 */
function triggerOf(outage: Outage, suspects: Suspects, ownerOf?: Incidents['ownerOf']): Event | undefined {
  const { earliestMs, fromMs, toMs } = outage;
  const distanceFromStartMs = ({ timeMs }: Event) => Math.abs(timeMs - fromMs);
  const failures = suspects.failures
    .filter(
      (event) =>
        Math.min(event.earliestMs, event.timeMs) <= Math.min(toMs, fromMs + inFlightMs) &&
        event.timeMs >= earliestMs - (isExit(event) ? reactionMs : timingErrorMs),
    )
    .sort((a, b) => distanceFromStartMs(a) - distanceFromStartMs(b));
  // An election that finished before the last success belongs to the previous outage.
  const lastCommitAtMs = suspects.commits.findLast(({ timeMs }) => timeMs <= earliestMs)?.timeMs ?? 0;
  const onsetWindow = {
    fromMs: Math.max(lastCommitAtMs, earliestMs - inFlightMs),
    toMs: Math.min(toMs, fromMs + lateReportMs),
  };
  const symptom = suspects.symptoms.find(({ timeMs }) => covers(onsetWindow, timeMs));
  return (
    (symptom && failures.find((failure) => ownerOf?.(failure) === ownerOf?.(symptom))) ??
    failures[0] ??
    symptom ??
    suspects.lastingDisturbances.findLast((span) => covers(widenSpan(span, 0, timingErrorMs), fromMs))
      ?.onset ??
    suspects.overflows.findLast((span) => overlap(span, outage))?.onset
  );
}

/** Returns a symptom for each long outage that has no suspect, so that it becomes an incident. */
export function findUnexplainedStalls(model: ClusterModel): Event[] {
  const { api, events, shutdowns, briefPauses, evidence } = model;
  const suspects = suspectsAmong(
    events.filter((event) => !isAbout(event, 'api') && !briefPauses.has(event)),
    model,
  );
  const apiserverStarts = events.filter(
    (event) => is(event, 'component.started') && isComponentKind(event.name, 'apiserver'),
  );
  const stallFields = {
    kind: 'api.stalled',
    instance: 'the API',
    subject: 'api/all',
    group: 'api/all',
  } as const;
  return api.writes
    .filter(
      (outage) =>
        totalDurationMs([outage], evidence.nowMs) >= lateReportMs &&
        triggerOf(outage, suspects) === undefined,
    )
    .filter((outage) => !shutdowns.some(({ timeMs }) => Math.abs(timeMs - outage.fromMs) < expiryMs))
    .filter(
      (outage) => !apiserverStarts.some(({ timeMs }) => covers(widenSpan(outage, lateReportMs), timeMs)),
    )
    .map(({ fromMs }) => createEvent({ ...stallFields, timeMs: fromMs }));
}

/**
 * Returns the events that begin and end each long stall of one apiserver, during which it was running and
 * another apiserver kept serving.
 */
export function findLoneStallEvents({ api, events, failures, evidence }: ClusterModel): Event[] {
  const writeEvents = events.filter(
    (event) => is(event, 'api.stalled', 'api.served') && event.name.endsWith('/writes'),
  );
  return api.etcdStalls.flatMap(({ server, ...stall }) => {
    const explainedSpans = [...api.writes, ...failures.filter(({ component }) => component === server)];
    const loneSpans = subtractSpans(
      [stall],
      mergeSpans(explainedSpans.map((span) => widenSpan(span, reactionMs))),
    );
    if (totalDurationMs(loneSpans, evidence.nowMs) < lateReportMs) return [];
    return writeEvents.filter(
      (event) =>
        event.instance === server && event.timeMs === (is(event, 'api.stalled') ? stall.fromMs : stall.toMs),
    );
  });
}

/** Assigns each moment of an outage to at most one incident. Returns a function that looks up the result. */
export function attributeApiOutages(
  model: ClusterModel,
  { graphs, ownerOf }: Incidents,
): (graph: IncidentGraph) => ApiImpact {
  const { api } = model;
  const impacts = new Map<IncidentGraph | undefined, ApiImpact>();
  const impactOf = (graph: IncidentGraph | undefined) => {
    const impact = impacts.get(graph) ?? {
      writes: [],
      reads: [],
      slow: [],
      byServer: [],
      futileWaits: [],
      slowAfterwards: [],
    };
    impacts.set(graph, impact);
    return impact;
  };
  const events = [...new Set(graphs.flatMap(({ links }) => [...links.keys()]))].sort(
    (a, b) => a.timeMs - b.timeMs,
  );
  const suspects = suspectsAmong(events, model);
  const findCausingIncident = (outage: Outage, candidates = suspects) => {
    const trigger = triggerOf(outage, candidates, ownerOf);
    return trigger && ownerOf(trigger);
  };
  const takeovers = graphs.flatMap(takeoversOf).sort((a, b) => a.event.timeMs - b.event.timeMs);
  for (const requestKind of ['writes', 'reads'] as const) {
    let previous: { graph: IncidentGraph | undefined; toMs: number } | undefined;
    for (const outage of api[requestKind]) {
      const segments = splitOutage(outage, triggerOf(outage, suspects, ownerOf), takeovers, ownerOf);
      for (const { graph, ...span } of segments) {
        // A stall without a cause of its own continues the one that has just ended. For example, an apiserver
        // can reconnect to a restarted etcd member that has no leader yet.
        const isContinuation = previous !== undefined && span.fromMs - previous.toMs <= inFlightMs;
        previous = { graph: graph ?? (isContinuation ? previous?.graph : undefined), toMs: span.toMs };
        impactOf(previous.graph)[requestKind].push(span);
      }
    }
  }
  const findSuspectsMatching = (matches: (names: readonly string[]) => boolean) =>
    suspectsAmong(
      events.filter((event) => matches(componentsIn(event))),
      model,
    );
  const etcdSuspects = findSuspectsMatching(
    (names) => !names.some((name) => isComponentKind(name, 'apiserver')),
  );
  for (const server of new Set(api.byServer.map((outage) => outage.server))) {
    const serverSuspects = findSuspectsMatching((names) => names.includes(server));
    for (const outage of api.byServer.filter((candidate) => candidate.server === server)) {
      const { writes, byServer } = impactOf(
        findCausingIncident(outage, serverSuspects) ?? findCausingIncident(outage, etcdSuspects),
      );
      // This apiserver's outage starts with the API-wide outage, even if it had no request in flight at that
      // time.
      const apiWideOutage = writes.find((span) => overlap(span, outage)) ?? outage;
      const fromMs = Math.max(outage.earliestMs, Math.min(outage.fromMs, apiWideOutage.fromMs));
      byServer.push({ server, fromMs, toMs: outage.toMs });
    }
  }
  for (const { writes, slowAfterwards } of impacts.values())
    slowAfterwards.push(...slownessAfter(writes, api));
  for (const wait of api.futileWaits) impactOf(ownerOf(wait.onset)).futileWaits.push(wait);
  for (const request of api.slowRequests) {
    const stallingIncident = graphs.find((graph) =>
      impactOf(graph).writes.some((span) => covers(widenSpan(span, inFlightMs, 0), request.fromMs)),
    );
    impactOf(stallingIncident ?? findCausingIncident({ ...request, earliestMs: request.fromMs })).slow.push(
      request,
    );
  }
  return impactOf;
}

/** One success ends a stall, but on a busy machine the apiservers may take many more seconds to catch up. */
function slownessAfter(stalls: readonly Span[], { slowSpans }: ApiOutages): Span[] {
  const endMs = stalls.at(-1)?.toMs ?? forever;
  const [first] = mergeSpans(
    slowSpans.filter(({ fromMs }) => fromMs >= endMs),
    reactionMs,
  );
  return first !== undefined && first.fromMs - endMs <= reactionMs
    ? [{ fromMs: endMs, toMs: first.toMs }]
    : [];
}

/** Returns the conditions under which the API cannot serve until something is repaired. */
export function fatalConditionsOf({ conditions }: IncidentGraph): IncidentGraph['conditions'] {
  return conditions.filter(
    ({ type, name }) =>
      type === 'noQuorum' || (type === 'noInstance' && ['apiserver', 'endpoint'].includes(name)),
  );
}

/** An event from which on a running outage belongs to the event's incident. */
interface Takeover {
  readonly event: Event;
  readonly isFatal: boolean;
}

function takeoversOf(graph: IncidentGraph): Takeover[] {
  const hasLostLeader =
    roleOf(graph.root) !== 'symptom' && overloadOf(graph) === undefined && graph.has('raft.leaderLost');
  return [
    ...(hasLostLeader ? [{ event: graph.root, isFatal: false }] : []),
    ...fatalConditionsOf(graph).map(({ openedBy }) => ({ event: openedBy, isFatal: true })),
  ];
}

/**
 * Splits an outage among incidents. If a later incident takes down the etcd quorum or the last apiserver, the
 * rest of the outage is attributed to that incident. The loss of the leader suffices to outrank an overload.
 */
function splitOutage(
  outage: Outage,
  trigger: Event | undefined,
  takeovers: readonly Takeover[],
  ownerOf: Incidents['ownerOf'],
) {
  // An idle apiserver notices an outage only with its next request.
  const isDated =
    trigger !== undefined && covers({ fromMs: outage.earliestMs, toMs: outage.fromMs }, trigger.timeMs);
  const segments = [{ graph: trigger && ownerOf(trigger), fromMs: isDated ? trigger.timeMs : outage.fromMs }];
  for (const { event, isFatal } of takeovers.filter(({ event }) => covers(outage, event.timeMs))) {
    const [graph, current] = [ownerOf(event), segments.at(-1)?.graph];
    const canTakeOver = isFatal || current === undefined || overloadOf(current) !== undefined;
    if (canTakeOver && (graph?.startMs ?? 0) > (current?.startMs ?? 0))
      segments.push({ graph, fromMs: event.timeMs });
  }
  return segments
    .map((segment, index) => ({ ...segment, toMs: segments[index + 1]?.fromMs ?? outage.toMs }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}
