import type { Condition } from '../model/conditions.js';
import { type Event, is } from '../model/events.js';
import { carriesTraffic } from '../model/names.js';
import { forever } from '../model/spans.js';
import { lateReportMs, simultaneousMs } from '../model/tolerances.js';
import type { IncidentGraph } from './graph.js';

/**
 * How far the cluster has recovered from an incident. It is derived from the incident's conditions: problems
 * such as "no leader" that one event opens and another closes.
 */
export interface Progress {
  readonly open: readonly Condition[];
  /** An open condition that delays the recovery. */
  readonly blocker: Condition | undefined;
  /**
   * The event that completed the recovery. Absent if there was no blocking condition, or if one is still
   * open.
   */
  readonly recovery: Event | undefined;
  /** The event that closed the last condition. */
  readonly repair: Event | undefined;
  /** The time at which the last condition was closed. Infinite while a condition is open. */
  readonly repairedMs: number;
  /** Until then, clients may suffer from the incident. For an injected fault, that is `repairedMs`. */
  readonly exposedUntilMs: number;
}

export function progressOf(graph: IncidentGraph, allGraphs: readonly IncidentGraph[]): Progress {
  const open = filterOpen(graph.conditions);
  const blockers = findBlockingConditions(graph, allGraphs);
  const [blocker] = filterOpen(blockers);
  const recovery =
    blocker === undefined ? extendToRoutingUpdate(graph, findLastClosingEvent(graph, blockers)) : undefined;
  const repair = open.length === 0 ? findLastClosingEvent(graph, graph.conditions) : undefined;
  const repairedMs = open.length === 0 ? (repair?.timeMs ?? graph.lastMs) : forever;
  const exposedUntilMs = graph.has('fault.injected') ? repairedMs : (recovery?.timeMs ?? repairedMs);
  return { open, blocker, recovery, repair, repairedMs, exposedUntilMs };
}

/** Returns the open conditions. If several have the same type and name, only the latest is returned. */
export function filterOpen(conditions: readonly Condition[]): Condition[] {
  const open = conditions.filter(({ closedBy }) => closedBy === undefined);
  return [...new Map(open.map((condition) => [`${condition.type} ${condition.name}`, condition])).values()];
}

function findLastClosingEvent(graph: IncidentGraph, conditions: readonly Condition[]): Event | undefined {
  return conditions
    .filter(({ closedBy }) => closedBy !== undefined && graph.links.has(closedBy))
    .sort((a, b) => a.toMs - b.toMs)
    .at(-1)?.closedBy;
}

/**
 * Returns the conditions that delay the recovery. Once the cluster has recovered and another incident has
 * begun, later conditions are ignored, unless the failure is recurring.
 */
function findBlockingConditions(graph: IncidentGraph, allGraphs: readonly IncidentGraph[]): Condition[] {
  // An event has a `group` if its repetitions belong to one incident, as in a crash loop.
  const isRecurring = graph.root.group !== undefined || graph.has('machine.overloaded');
  // After a fault, the events of pods and proxies show when the application is back.
  const isAppIncident = is(graph.root, 'app.failing') || graph.has('app.changed');
  const blockers: Condition[] = [];
  let recoveredAtMs: number | undefined;
  for (const condition of graph.conditions) {
    if (!condition.blocks || (condition.type === 'appFailing' && !isAppIncident)) continue;
    if (isLoneFollower(condition, graph)) continue;
    const stableFromMs = (recoveredAtMs ?? forever) + simultaneousMs;
    const { timeMs } = condition.onset;
    const startsAfterRecovery = ({ startMs }: IncidentGraph) => stableFromMs < startMs && startMs <= timeMs;
    if (!isRecurring && stableFromMs < timeMs && allGraphs.some(startsAfterRecovery)) break;
    blockers.push(condition);
    recoveredAtMs = Math.max(recoveredAtMs ?? 0, condition.toMs);
  }
  return blockers;
}

/** Whether a member has lost a leader that the majority still follows. No client waits for its return. */
function isLoneFollower({ onset }: Condition, graph: IncidentGraph): boolean {
  if (!is(onset, 'raft.leaderLost')) return false;
  const leader = onset.causes[0]?.subject;
  return (
    !graph.has('raft.campaign', 'raft.steppedDown', 'raft.committed', 'raft.majorityLost') &&
    !graph.losses().some(({ subject }) => subject === leader)
  );
}

/**
 * Returns the last routing update shortly after `readyEvent`, or else `readyEvent` itself. Returns undefined
 * if a recurring failure crashes a container again later. A ready pod receives traffic only after the
 * endpoints and the proxies are updated.
 */
function extendToRoutingUpdate(graph: IncidentGraph, readyEvent: Event | undefined): Event | undefined {
  if (readyEvent === undefined) return undefined;
  if (
    graph.root.group !== undefined &&
    graph.events('container.crashed').some(({ timeMs }) => timeMs > readyEvent.timeMs)
  ) {
    return undefined;
  }
  const routingUpdates = graph
    .events('endpoint.added', 'proxy.added')
    .filter(({ timeMs }) => readyEvent.timeMs <= timeMs && timeMs < readyEvent.timeMs + lateReportMs);
  return routingUpdates.sort((a, b) => a.timeMs - b.timeMs).at(-1) ?? readyEvent;
}

export function threatensTraffic(graph: IncidentGraph): boolean {
  const { root } = graph;
  // A fault without components acts on requests or pods.
  if (is(root, 'fault.injected') && root.targets.length === 0 && !graph.has('pod.deleted')) return true;
  // A component that is told to stop closes its listeners before it exits.
  const components = [...graph.components(), ...graph.events('component.stopping').map(({ name }) => name)];
  return root.pods !== undefined || components.some(carriesTraffic);
}
