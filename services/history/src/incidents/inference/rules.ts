// The heuristics that find a probable cause for an event whose recorded causes belong to no incident.

import type { InferenceRule } from '@kubelab/history/incidents';
import type { ClusterModel } from '../model/cluster-model.js';
import type { ConditionKey } from '../model/conditions.js';
import { type Event, is, isAbout, isExit } from '../model/events.js';
import { isComponentKind, nameOf, servesApi } from '../model/names.js';
import { covers, forever, widenSpan } from '../model/spans.js';
import { clockErrorMs, expiryMs, reactionMs, timingErrorMs } from '../model/tolerances.js';
import { findShortageBehind } from './cpu-shortages.js';
import type { IncidentGraph, Link } from './graph.js';
import { progressOf, threatensTraffic } from './progress.js';
import type { Suspects } from './suspects.js';

/** The information available to a rule when it processes an event. */
export interface RuleContext {
  readonly model: ClusterModel;
  readonly graphs: readonly IncidentGraph[];
  /** The event's recorded causes lead to a change of an object, or to a brief pause. */
  readonly hasContextCause: boolean;
  /**
   * Returns the event that opened one of these conditions, from the newest incident in which such a condition
   * is open.
   */
  findOpeningEvent(...keys: readonly ConditionKey[]): Event | undefined;
}

type Rule = (event: Event, context: RuleContext) => Event | undefined;

const isLoneStall = (event: Event): boolean =>
  is(event, 'api.stalled') && isComponentKind(event.instance, 'apiserver');

export const isElection = (event: Event): boolean =>
  is(
    event,
    'raft.preCampaign',
    'raft.preVote',
    'raft.campaign',
    'raft.vote',
    'raft.elected',
    'raft.committed',
  );

/** The first rule that finds a cause wins. docs/design/incident-analysis.md describes them. */
export const rules: readonly (readonly [InferenceRule, Rule])[] = [
  ['deposed-leader', findDeposedLeader],
  ['resumed-candidate', findCandidatePause],
  ['pending-election', findPendingElection],
  ['same-failure', findSameFailure],
  ['active-fault', findActiveFault],
  ['missing-controller', findMissingController],
  ['lost-endpoint', findLostEndpoint],
  ['disturbed-traffic', findTrafficDisturbance],
  ['api-outage', findApiOutage],
  [
    'cpu-shortage',
    (event, { hasContextCause, model }) => (hasContextCause ? undefined : findShortageBehind(event, model)),
  ],
];

function findDeposedLeader(event: Event, { hasContextCause, findOpeningEvent }: RuleContext) {
  if (!is(event, 'raft.leaderLost') || hasContextCause) return undefined;
  const leader = nameOf(event.causes[0]?.subject ?? '');
  return findOpeningEvent(['deposed', leader], ['leaderUnknown', leader]);
}

/**
 * After a pause, a member counts the pre-votes that it was granted meanwhile. Its campaign then deposes a
 * leader that the other members have long agreed on.
 */
function findCandidatePause({ kind, instance, timeMs }: Event, { model, findOpeningEvent }: RuleContext) {
  if (kind !== 'raft.campaign' || findOpeningEvent(['noQuorum', 'etcd'], ['noLeader', 'etcd']))
    return undefined;
  const preVote = model.events.findLast(
    (event) => is(event, 'raft.preCampaign') && event.instance === instance && event.timeMs <= timeMs,
  );
  return model.failures.findLast(
    (failure) =>
      failure.component === instance &&
      failure.mode === 'unresponsive' &&
      covers(widenSpan(failure, 0, reactionMs), timeMs) &&
      (preVote?.timeMs ?? forever) <= failure.onset.latestMs,
  )?.onset;
}

function findPendingElection(event: Event, { findOpeningEvent }: RuleContext) {
  if (!isElection(event)) return undefined;
  const { instance } = event;
  return findOpeningEvent(
    ['noQuorum', 'etcd'],
    ['noLeader', 'etcd'],
    ['leaderUnknown', instance],
    ['deposed', instance],
  );
}

function findSameFailure(event: Event, { findOpeningEvent }: RuleContext) {
  const { name, subject } = event;
  if (is(event, 'app.failing')) return findOpeningEvent(['appFailing', subject]);
  if (isExit(event)) return findOpeningEvent(['down', name]);
  if (!is(event, 'component.silent')) return undefined;
  return findOpeningEvent(['down', name], ['unresponsive', name], ['paused', name]);
}

function findActiveFault(event: Event, { model }: Pick<RuleContext, 'model'>, leadMs = clockErrorMs) {
  const isOnNode =
    isExit(event) ||
    isAbout(event, 'container') ||
    is(event, 'component.silent', 'component.stopping', 'pod.notReady');
  if (!isOnNode && !isLoneStall(event)) return undefined;
  const component = isExit(event) ? event.name : event.instance;
  return model.actions.findLast(
    ({ onset, targets, ...period }) =>
      is(onset, 'fault.injected') &&
      covers(widenSpan(period, leadMs, timingErrorMs), event.timeMs) &&
      (onset.pods?.includes(event.name) ||
        ((onset.includesPods || !isOnNode) && targets.includes(component))),
  )?.onset;
}

function findMissingController({ waitsFor }: Event, { model, findOpeningEvent }: RuleContext) {
  if (waitsFor === undefined) return undefined;
  const instances = model.evidence.components.filter((name) => isComponentKind(name, waitsFor));
  return findOpeningEvent(
    ['noInstance', waitsFor],
    ...instances.map((name): ConditionKey => ['stalled', name]),
  );
}

function findLostEndpoint({ kind, name, timeMs }: Event, { hasContextCause, graphs }: RuleContext) {
  if (kind !== 'app.failing' || hasContextCause) return undefined;
  // A loss that was repaired before the outage does not explain it.
  const isRepair = (event: Event) => is(event, 'endpoint.added') && event.timeMs < timeMs;
  return graphs
    .map((graph) => graph.eventsAbout(name))
    .flatMap((events) => events.slice(events.findLastIndex(isRepair) + 1))
    .findLast((event) => is(event, 'endpoint.removed') && timeMs - event.timeMs < expiryMs);
}

function findTrafficDisturbance({ kind, timeMs }: Event, { hasContextCause, graphs }: RuleContext) {
  if (kind !== 'app.failing' || hasContextCause) return undefined;
  return graphs.findLast(
    (graph) => threatensTraffic(graph) && timeMs <= progressOf(graph, graphs).exposedUntilMs + timingErrorMs,
  )?.root;
}

/**
 * Connections fail before the failure of their node is detected. A stall is dated by its first request, which
 * may have been in flight when a fault was injected.
 */
export function findLaterCause(event: Event, model: ClusterModel, { index }: Suspects): Link[] {
  const { failures, briefPauses } = model;
  const fault = isLoneStall(event) && findActiveFault(event, { model }, reactionMs);
  if (fault && fault.timeMs >= event.timeMs) return [{ cause: fault, rule: 'active-fault' }];
  if (!is(event, 'app.failing')) return [];
  const detectionWindow = { fromMs: event.timeMs, toMs: event.timeMs + reactionMs };
  const cause = failures.find(
    ({ component, fromMs }) => covers(detectionWindow, fromMs) && isComponentKind(component, 'kubelet'),
  )?.onset;
  if (cause === undefined || briefPauses.has(cause)) return [];
  const recovery = index.latest('app.recovered', event.subject, cause);
  return (recovery?.timeMs ?? 0) >= event.timeMs ? [] : [{ cause, rule: 'disturbed-traffic' }];
}

function findApiOutage(event: Event, { hasContextCause, model, graphs }: RuleContext) {
  if (hasContextCause) return undefined;
  // One apiserver may need much longer than the others to get over a failure in etcd.
  if (isLoneStall(event))
    return graphs.findLast(
      (graph) =>
        graph.startMs >= event.earliestMs - reactionMs &&
        graph.components().some((name) => isComponentKind(name, 'etcd-raft')),
    )?.root;
  if (!is(event, 'lease.lost', 'lease.holderLost', 'node.lost')) return undefined;
  const outage = model.api.writes.findLast(
    (span) => span.toMs - span.fromMs >= timingErrorMs && covers(widenSpan(span, 0, expiryMs), event.timeMs),
  );
  const onsets = outage && widenSpan(outage, timingErrorMs, 0);
  return onsets && graphs.findLast((graph) => covers(onsets, graph.startMs) && threatensApi(graph))?.root;
}

export function threatensApi(graph: IncidentGraph): boolean {
  return graph.has('raft.leaderLost', 'api.stalled') || graph.components().some(servesApi);
}
