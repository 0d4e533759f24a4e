import type { IncidentSummary } from '@kubelab/history/incidents';
import { sharedLimitCount } from '@kubelab/history/overload-episodes';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isExit, roleOf } from '../model/events.js';
import { forever } from '../model/spans.js';
import { expiryMs, longestTimeoutMs, recurrenceMs } from '../model/tolerances.js';
import { isTimeout } from './cpu-shortages.js';
import type { IncidentGraph } from './graph.js';

/*
 * Decides for how long later events can join an incident. An episode is an incident that groups the symptoms
 * of a CPU overload.
 */

/**
 * The kubelab commands that take effect immediately. Other commands, such as `remove`, may first drain a
 * node.
 */
const immediateCommands: readonly string[] = ['kill', 'pause', 'stop', 'restart'];

/** Returns the incident's first overload event, which reports a CPU shortage or throttling by a CPU limit. */
export const overloadOf = (graph: IncidentGraph): Event | undefined => graph.events('machine.overloaded')[0];

/**
 * Classifies the cause of an incident. Throttling of only a few components counts as a failure, not as an
 * overload.
 */
export function originOf(graph: IncidentGraph, { cpuShortages }: ClusterModel): IncidentSummary['origin'] {
  const overload = overloadOf(graph);
  if (overload === undefined) return roleOf(graph.root) === 'symptom' ? 'unknown' : 'failure';
  const throttledInstances = cpuShortages
    .filter(
      ({ onset, fromMs }) =>
        onset.cpuLimit === overload.cpuLimit && Math.abs(fromMs - overload.timeMs) < expiryMs,
    )
    .map(({ onset }) => onset.instance);
  return overload.cpuLimit === undefined || new Set(throttledInstances).size >= sharedLimitCount
    ? 'overload'
    : 'failure';
}

/**
 * Returns the time after which no event joins the incident. Infinite while any of the incident's problems
 * (`conditions`) is unresolved.
 */
export function closingTimeMs(graph: IncidentGraph): number {
  const { root, conditions, lastMs } = graph;
  if (conditions.some(({ closedBy }) => closedBy === undefined)) return forever;
  const mayContinue =
    graph.has(
      'container.crashed',
      'container.unhealthy',
      'job.failed',
      'pod.deleted',
      'app.failing',
      'api.stalled',
    ) ||
    (is(root, 'command.given') && !immediateCommands.includes(root.name));
  return lastMs + (mayContinue ? recurrenceMs : longestTimeoutMs);
}

/**
 * Whether a symptom of this overload continues an episode. A long CPU shortage is split into several
 * episodes.
 */
export function continuesEpisode(graph: IncidentGraph, overload: Event, { timeMs }: Event): boolean {
  const firstOverload = overloadOf(graph);
  if (firstOverload === undefined || firstOverload.cpuLimit !== overload.cpuLimit) return false;
  if (firstOverload.cpuLimit !== undefined)
    return timeMs - graph.lastMs < longestTimeoutMs && timeMs - graph.startMs < recurrenceMs;
  return timeMs - graph.lastMs < expiryMs && timeMs - graph.startMs < 2 * longestTimeoutMs;
}

/**
 * Whether a CPU overload can explain the event. An overload causes timeouts, but does not directly cause
 * commands, exits, pauses or object changes.
 */
export function canFollowFromOverload(event: Event, cause: Event, hasOwnCause: boolean): boolean {
  if (roleOf(event) === 'action' || event.dockerAction !== undefined) return false;
  if (is(event, 'informers.stalled')) return false;
  if (is(event, 'app.failing')) return !hasOwnCause;
  if (is(event, 'component.silent')) return isTimeout(event);
  if (is(event, 'container.crashed')) return is(cause, 'container.unhealthy');
  if (isExit(event) || is(event, 'component.stopping')) return isExit(cause) || is(cause, 'component.failed');
  return true;
}
