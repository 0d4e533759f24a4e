// Finds the periods in which one incident could not recover, because another had taken away what it needed.

import { groupBy } from '@kubelab/world/helpers';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Condition } from '../model/conditions.js';
import { is } from '../model/events.js';
import type { Disturbance } from '../model/failures.js';
import { componentKindOf, isComponentKind } from '../model/names.js';
import { covers, intersectSpans, mergeSpans, type Span } from '../model/spans.js';
import { lateReportMs, reactionMs } from '../model/tolerances.js';
import type { IncidentGraph } from './graph.js';
import { filterOpen } from './progress.js';

export interface Delay extends Span {
  /** The kind of component that was unavailable. For `etcd-raft`, that is a quorum. */
  readonly missingKind: string;
  readonly delayed: IncidentGraph;
  readonly cause: IncidentGraph;
}

const apiKinds = ['etcd-raft', 'apiserver'];

/** Takes a condition of the type `noQuorum` or `noInstance`. */
export const missingKindOf = ({ type, name }: Condition): string =>
  type === 'noQuorum' ? 'etcd-raft' : name;

export function findDelays(graphs: readonly IncidentGraph[], model: ClusterModel): Delay[] {
  const outages = graphs.flatMap((cause) => outagesOf(cause, model).map((outage) => ({ ...outage, cause })));
  if (outages.length === 0) return [];
  return graphs.flatMap((delayed) => {
    const needs = delayed.conditions.flatMap((condition) => needsOf(condition, delayed, model));
    return outages
      .filter(({ cause }) => cause !== delayed)
      .flatMap((outage) => {
        const unmetNeeds = needs.filter(
          (need) => need.kinds.includes(outage.missingKind) && hasWaitedFor(outage, need),
        );
        return intersectSpans([[outage], unmetNeeds])
          .filter(({ fromMs, toMs }) => toMs - fromMs >= reactionMs)
          .map((span) => ({ ...outage, ...span, delayed }));
      });
  });
}

/**
 * If an incident still lacks the etcd quorum or all instances of a kind, returns the other incidents in which
 * a component of that kind is still failing.
 */
export function contributorsTo(graph: IncidentGraph, graphs: readonly IncidentGraph[]): IncidentGraph[] {
  const missingKinds = filterOpen(graph.conditionsOf('noQuorum', 'noInstance')).map(missingKindOf);
  if (missingKinds.length === 0) return [];
  const isContributing = (other: IncidentGraph) =>
    filterOpen(other.conditionsOf('down', 'unresponsive', 'paused')).some(({ name }) =>
      isComponentKind(name, ...missingKinds),
    );
  return graphs.filter((other) => other !== graph && isContributing(other));
}

/**
 * A short outage may pass while the recovery waits for a timer. It counts if the next step follows at once.
 */
function hasWaitedFor(outage: Span, need: Span): boolean {
  return (
    outage.toMs - Math.max(outage.fromMs, need.fromMs) >= lateReportMs ||
    need.toMs <= outage.toMs + reactionMs
  );
}

/** Returns the periods in which an incident left no working instance of a kind, or no active instance. */
function outagesOf(graph: IncidentGraph, { totalFailures }: ClusterModel) {
  const outages = graph.conditionsOf('noQuorum', 'noInstance').flatMap((condition) => {
    if (condition.name === 'etcd-raft') return [];
    const failure = totalFailures.find(({ onset }) => onset === condition.onset);
    return { ...(failure ?? condition), missingKind: missingKindOf(condition) };
  });
  return [...groupBy([...outages, ...takeoversIn(graph)], ({ missingKind }) => missingKind)].flatMap(
    ([missingKind, spans]) => mergeSpans(spans).map((span) => ({ ...span, missingKind })),
  );
}

/** Returns the periods from the failure of a Lease's holder until another instance took over. */
export function takeoversIn(graph: IncidentGraph): (Disturbance & Pick<Delay, 'missingKind'>)[] {
  return graph.events('lease.holderLost').flatMap(({ instance, timeMs }) => {
    const missingKind = componentKindOf(instance) ?? '';
    const onset = graph
      .losses()
      .findLast((event) => isComponentKind(event.name, missingKind) && event.timeMs < timeMs);
    return onset === undefined ? [] : { fromMs: onset.timeMs, toMs: timeMs, missingKind, onset };
  });
}

/** Returns the kinds of components that have to work for a condition to close, and when they are needed. */
function needsOf({ type, name, onset, fromMs, toMs }: Condition, graph: IncidentGraph, model: ClusterModel) {
  const span = { fromMs, toMs };
  const needs = (kinds: readonly string[], period = span) => ({ ...period, kinds: [...apiKinds, ...kinds] });
  switch (type) {
    case 'nodeUndetected':
    case 'nodeCutOff':
      return needs(['controller-manager']);
    case 'evictionPending':
      return needs(['controller-manager', 'kubelet']);
    case 'podUnavailable': {
      if (is(onset, 'container.crashed')) return [];
      if (is(onset, 'pod.bound')) return needs(['kubelet']);
      if (!is(onset, 'pod.created', 'pod.unschedulable')) return needs(['controller-manager']);
      const binding = graph
        .events('pod.bound')
        .find((event) => event.name === name && covers(span, event.timeMs));
      return needs(['scheduler', 'kubelet'], { fromMs, toMs: binding?.timeMs ?? toMs });
    }
    case 'leaseVacant':
      return needs([]);
    case 'noLeader':
    case 'leaderUnknown':
      return { ...span, kinds: ['etcd-raft'] };
    case 'noInstance': {
      // A new process becomes ready only when it has read its objects.
      const restart = model.failures
        .flatMap(({ component, restart }) => (isComponentKind(component, name) && restart) || [])
        .find(({ timeMs }) => covers(span, timeMs));
      return restart === undefined || name === 'etcd-raft' ? [] : needs([], { fromMs: restart.timeMs, toMs });
    }
    default:
      return [];
  }
}
