import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isAbout, isExit, roleOf } from '../model/events.js';
import { machineNameOf } from '../model/names.js';
import { covers } from '../model/spans.js';
import {
  detectionMs,
  expiryMs,
  inFlightMs,
  reactionMs,
  sampleGapMs,
  simultaneousMs,
  timingErrorMs,
} from '../model/tolerances.js';
import type { IncidentGraph } from './graph.js';
import { progressOf } from './progress.js';
import { threatensApi } from './rules.js';

/* Decides whether a failure without a known cause opens an incident. */

/** If this many components have just started, the whole cluster is starting. */
const clusterStartCount = 4;

/**
 * Whether the event is a symptom that is normal just after a start, such as an election or an expired Lease.
 * `startTimesMs` has each component's latest start.
 */
export function isPartOfStartup(event: Event, startTimesMs: ReadonlyMap<string, number>): boolean {
  if (roleOf(event) !== 'symptom') return false;
  if (!isAbout(event, 'raft')) return event.timeMs - (startTimesMs.get(event.instance) ?? 0) < expiryMs;
  return (
    [...startTimesMs.values()].filter((atMs) => event.timeMs - atMs < detectionMs).length >= clusterStartCount
  );
}

/**
 * Whether the event coincides with a cluster shutdown. Exits count too, because a component may exit before
 * it has reported the request to stop.
 */
export function isPartOfShutdown(event: Event, { shutdowns }: ClusterModel): boolean {
  const isStop = is(event, 'component.stopping', 'machine.ended');
  if (!isStop && !isExit(event) && roleOf(event) !== 'symptom') return false;
  return shutdowns.some(
    ({ timeMs }) => Math.abs(timeMs - event.timeMs) < (isStop ? detectionMs : simultaneousMs),
  );
}

/** Returns the incident of a failure that happened together with this one. */
export function findSimultaneousIncident(
  event: Event,
  graphs: readonly IncidentGraph[],
  { api }: ClusterModel,
): IncidentGraph | undefined {
  // A control plane failure does not join an incident that has recovered, because that would change a
  // recovery time that may already have been reported.
  const hasRecovered = (graph: IncidentGraph) => {
    if (roleOf(event) === 'symptom' || machineNameOf(event.instance) !== undefined) return false;
    if (is(event, 'component.silent') && progressOf(graph, graphs).exposedUntilMs < event.timeMs) return true;
    const sinceIncidentStart = { fromMs: graph.startMs, toMs: event.timeMs };
    return threatensApi(graph) && api.writes.some(({ toMs }) => covers(sinceIncidentStart, toMs));
  };
  // Also compare with the incident's first failure, so that a long series of closely spaced failures does not
  // merge into one incident.
  const isTooLate = ({ root }: IncidentGraph) =>
    is(event, 'component.silent') &&
    machineNameOf(event.name) === undefined &&
    event.timeMs - root.timeMs > sampleGapMs;
  const candidates = graphs.filter(
    (graph) =>
      graph.roots.some((root) => areSimultaneous(root, event)) && !isTooLate(graph) && !hasRecovered(graph),
  );
  // Failures of one kind are the most likely to come from one command.
  return candidates.findLast(({ root }) => root.kind === event.kind) ?? candidates.at(-1);
}

function areSimultaneous(earlierEvent: Event, laterEvent: Event): boolean {
  const bothEvents = [earlierEvent, laterEvent];
  const apartMs = laterEvent.timeMs - earlierEvent.timeMs;
  if (apartMs > expiryMs) return false;
  if (bothEvents.every((event) => roleOf(event) === 'symptom')) return apartMs < timingErrorMs;
  // The CLI sends a separate request for each target of a command.
  if (bothEvents.every((event) => is(event, 'command.given'))) {
    const { subject, includesPods, targets } = earlierEvent;
    const isSameCommand = subject === laterEvent.subject && includesPods === laterEvent.includesPods;
    return (
      isSameCommand && apartMs < inFlightMs && !laterEvent.targets.some((name) => targets.includes(name))
    );
  }
  if (!bothEvents.every((event) => isAbout(event, 'component'))) return false;
  // All exits that history-0 finds after its own downtime get the same estimated time, which does not prove
  // that they were simultaneous.
  if (bothEvents.some((event) => isExit(event) && event.earliestMs < event.latestMs)) return false;
  const machine = machineNameOf(earlierEvent.name);
  if (machine !== undefined && machine === machineNameOf(laterEvent.name)) return apartMs < timingErrorMs;
  // One Docker command acts on its containers one after another, and Docker records all of them.
  if (bothEvents.some(({ dockerAction }) => dockerAction !== undefined))
    return earlierEvent.dockerAction === laterEvent.dockerAction && apartMs < reactionMs;
  const areUnresponsive = bothEvents.every((event) => is(event, 'component.silent'));
  return apartMs < simultaneousMs || (areUnresponsive && laterEvent.earliestMs <= earlierEvent.latestMs);
}
