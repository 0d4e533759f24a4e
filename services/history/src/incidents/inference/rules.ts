import type { InferenceRule } from '@kubelab/history/incidents';
import type { ClusterModel } from '../model/cluster-model.js';
import type { ConditionKey } from '../model/conditions.js';
import { type Event, is, isAbout, isExit, roleOf } from '../model/events.js';
import { nameOf, servesApi } from '../model/names.js';
import { covers, widened } from '../model/spans.js';
import { clockErrorMs, datingMs, detectionMs, expiryMs, reactionMs } from '../model/tolerances.js';
import type { IncidentGraph } from './graph.js';
import { progressOf, threatensTraffic } from './progress.js';

/** What is known when an event has its turn. */
export interface RuleContext {
  readonly model: ClusterModel;
  readonly graphs: readonly IncidentGraph[];
  /** The event's recorded causes lead to a change of an object, or to a brief pause. */
  readonly hasOwnCause: boolean;
  /** Returns the event that opened one of these conditions, in the newest incident that waits for one. */
  openerOf(...keys: readonly ConditionKey[]): Event | undefined;
}

interface Rule {
  readonly name: InferenceRule;
  readonly appliesTo: (event: Event, context: RuleContext) => boolean;
  readonly causeOf: (event: Event, context: RuleContext) => Event | undefined;
}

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

const isUnexplainedOutage = (event: Event, { hasOwnCause }: RuleContext) =>
  is(event, 'app.failing') && !hasOwnCause;

/** The first rule that finds a cause wins. docs/incidents.md describes each one. */
export const rules: readonly Rule[] = [
  {
    name: 'pending-election',
    appliesTo: isElection,
    causeOf: ({ instance }, { openerOf }) =>
      openerOf(
        ['noQuorum', 'etcd'],
        ['noLeader', 'etcd'],
        ['leaderUnknown', instance],
        ['deposed', instance],
      ),
  },
  {
    name: 'same-failure',
    appliesTo: (event) => isExit(event) || is(event, 'component.silent', 'app.failing'),
    causeOf: (event, { openerOf }) => {
      const { name, subject } = event;
      if (is(event, 'app.failing')) return openerOf(['appFailing', subject]);
      if (isExit(event)) return openerOf(['down', name]);
      return openerOf(['down', name], ['unresponsive', name], ['paused', name]);
    },
  },
  {
    name: 'active-fault',
    appliesTo: (event) =>
      isExit(event) ||
      is(event, 'component.silent') ||
      isAbout(event, 'container') ||
      is(event, 'pod.notReady'),
    causeOf: (event, { model }) =>
      model.actions.findLast(
        (action) =>
          is(action.onset, 'fault.injected') &&
          covers(widened(action, clockErrorMs, datingMs), event.timeMs) &&
          (action.onset.pods?.includes(event.name) ||
            (action.onset.includesPods &&
              action.targets.includes(isExit(event) ? event.name : event.instance))),
      )?.onset,
  },
  {
    name: 'deposed-leader',
    appliesTo: (event, { hasOwnCause }) => is(event, 'raft.leaderLost') && !hasOwnCause,
    causeOf: ({ causes: [leader] }, { openerOf }) =>
      leader && openerOf(['deposed', nameOf(leader.subject)], ['leaderUnknown', nameOf(leader.subject)]),
  },
  {
    name: 'missing-controller',
    appliesTo: (event) => is(event, 'app.failing'),
    causeOf: ({ waitsFor }, { openerOf }) =>
      waitsFor === undefined ? undefined : openerOf(['noInstance', waitsFor]),
  },
  {
    name: 'lost-endpoint',
    appliesTo: isUnexplainedOutage,
    causeOf: ({ name, timeMs }, { graphs }) =>
      graphs
        .flatMap((graph) => {
          const events = graph.eventsAbout(name);
          // A loss that was repaired before the outage does not explain it.
          const repair = events.findLastIndex((own) => is(own, 'endpoint.added') && own.timeMs < timeMs);
          return events.slice(repair + 1);
        })
        .findLast((other) => is(other, 'endpoint.removed') && timeMs - other.timeMs < expiryMs),
  },
  {
    name: 'disturbed-traffic',
    appliesTo: isUnexplainedOutage,
    causeOf: ({ timeMs }, { graphs }) =>
      graphs.findLast(
        (graph) => threatensTraffic(graph) && timeMs <= progressOf(graph, graphs).exposure.toMs + datingMs,
      )?.root,
  },
  {
    name: 'api-outage',
    appliesTo: (event, { hasOwnCause }) =>
      is(event, 'lease.lost', 'lease.holderLost', 'node.lost') && !hasOwnCause,
    causeOf: ({ timeMs }, { model, graphs }) => {
      const outage = model.api.writes.findLast(
        (span) => span.toMs - span.fromMs >= datingMs && covers(widened(span, 0, expiryMs), timeMs),
      );
      if (outage === undefined) return undefined;
      return graphs.findLast(
        (graph) => covers(widened(outage, datingMs, 0), graph.startMs) && threatensApi(graph),
      )?.root;
    },
  },
  {
    name: 'cpu-shortage',
    // A pause or a partition is a better explanation, so wait until it would have been detected.
    appliesTo: (event, { model, hasOwnCause }) =>
      !hasOwnCause && isTimeout(event) && model.evidence.nowMs >= event.timeMs + detectionMs,
    causeOf: (event, { model }) =>
      model.cpuShortages.findLast((shortage) =>
        is(event, 'component.silent')
          ? shortage.onset.instance === event.name && covers(widened(shortage, 0, -reactionMs), event.timeMs)
          : covers(widened(shortage, 0, detectionMs), event.timeMs),
      )?.onset,
  },
];

function isTimeout(event: Event): boolean {
  if (is(event, 'component.silent')) return event.untilMs === undefined;
  return roleOf(event) === 'symptom' && !is(event, 'node.missed');
}

export function threatensApi(graph: IncidentGraph): boolean {
  return graph.has('raft.leaderLost', 'api.stalled') || graph.components().some(servesApi);
}
