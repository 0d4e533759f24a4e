import { limits } from '@kubelab/wire';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Condition, type ConditionKey, ConditionLedger, keysOpenedBy } from '../model/conditions.js';
import {
  canOpenIncident,
  componentsRemovedBy,
  type Event,
  is,
  isAbout,
  roleOf,
  sortByTime,
} from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { componentKindOf } from '../model/names.js';
import { covers, forever, widenSpan } from '../model/spans.js';
import { expiryMs, lateReportMs, longestTimeoutMs, reactionMs, recurrenceMs } from '../model/tolerances.js';
import { sortCausally } from './causal-order.js';
import { canFollowFromOverload, closingTimeMs, continuesEpisode, overloadOf } from './episodes.js';
import { IncidentGraph, type Incidents, type Link } from './graph.js';
import { recordedCausesOf } from './recorded-causes.js';
import { findSimultaneousIncident, isPartOfShutdown, isPartOfStartup } from './roots.js';
import { findLaterCause, isElection, type RuleContext, rules } from './rules.js';
import { findLoneStallEvents, findUnexplainedStalls } from './stall-events.js';
import { Suspects } from './suspects.js';

/**
 * Groups events into incidents. An incident consists of a root failure and all events that follow from it
 * through recorded or inferred causal links. A condition is a problem, such as "etcd has no leader", that one
 * event opens and another closes. A context event, such as an object change or a brief pause, can explain a
 * failure but opens no incident itself.
 */
export function groupIntoIncidents(model: ClusterModel): Incidents {
  const grouping = new Grouping(model);
  const graphs = grouping.run().filter(({ root }) => !isPartOfShutdown(root, model));
  const retainedGraphs = new Set(graphs);
  return {
    graphs: graphs.sort((a, b) => a.startMs - b.startMs),
    ownerOf: (event) => grouping.incidentsByEvent.list(event).find((graph) => retainedGraphs.has(graph)),
  };
}

/** Any other incident outranks an overload episode. */
function newestIncident(graphs: readonly IncidentGraph[]): IncidentGraph | undefined {
  const sortedGraphs = graphs.toSorted((a, b) => a.startMs - b.startMs);
  return sortedGraphs.findLast((graph) => overloadOf(graph) === undefined) ?? sortedGraphs.at(-1);
}

class Grouping {
  /**
   * The incidents to which each event belongs. Only a command that repairs several failures, or a stall
   * that follows from both a fault and a restart, belongs to more than one.
   */
  readonly incidentsByEvent = new Multimap<Event, IncidentGraph>();
  readonly #model: ClusterModel;
  readonly #suspects: Suspects;
  readonly #allGraphs: IncidentGraph[] = [];
  /** The incidents that still accept events. */
  readonly #openGraphs = new Set<IncidentGraph>();
  readonly #conditionLedger = new ConditionLedger();
  readonly #incidentByGroup = new Map<string, IncidentGraph>();
  readonly #startTimesMs = new Map<string, number>();
  readonly #recordedLinks: ReadonlyMap<Event, readonly Link[]>;

  constructor(model: ClusterModel) {
    this.#model = model;
    this.#suspects = new Suspects(model);
    const loneStallEvents = new Set(findLoneStallEvents(model));
    // Other stalls are measurements of an incident's impact, and not part of its timeline.
    const isStep = (event: Event) => !isAbout(event, 'api') || loneStallEvents.has(event);
    const events = model.events.filter((event) => isStep(event) && !this.#isStaleSchedulingFailure(event));
    this.#recordedLinks = sortCausally(sortByTime([...events, ...findUnexplainedStalls(model)]), (event) =>
      recordedCausesOf(event, this.#suspects).filter(({ cause }) => isStep(cause)),
    );
  }

  run(): IncidentGraph[] {
    const linksOf = (event: Event) => {
      const links = this.#recordedLinks.get(event) ?? [];
      return this.#hasContextCause(links)
        ? links
        : [...findLaterCause(event, this.#model, this.#suspects), ...links];
    };
    for (const [event, links] of sortCausally([...this.#recordedLinks.keys()], linksOf)) {
      for (const graph of this.#openGraphs)
        if (this.#isOver(graph, event.timeMs)) this.#openGraphs.delete(graph);
      if (is(event, 'component.started')) this.#startTimesMs.set(event.instance, event.timeMs);
      if (this.#model.shutdowns.includes(event)) {
        for (const graph of this.#openGraphs)
          if (closingTimeMs(graph) === forever) graph.addExternal(event, []);
      } else this.#assignToIncidents(event, links);
    }
    return this.#allGraphs;
  }

  #isOver(graph: IncidentGraph, timeMs: number): boolean {
    return (
      graph.lastMs + longestTimeoutMs < timeMs &&
      closingTimeMs(graph) < timeMs &&
      !this.#model.api.writes.some(
        (outage) => outage.fromMs <= graph.lastMs && covers(widenSpan(outage, 0, expiryMs), timeMs),
      )
    );
  }

  #openIncidentsOf(event: Event): IncidentGraph[] {
    return this.incidentsByEvent.list(event).filter((graph) => this.#openGraphs.has(graph));
  }

  /**
   * Whether a scheduling failure concerns an already bound pod. After a pause, a scheduler fails to bind a
   * pod that its successor has bound.
   */
  #isStaleSchedulingFailure(event: Event): boolean {
    const latestTimeOf = (kind: Event['kind']) =>
      this.#suspects.index.latest(kind, event.subject, event)?.timeMs ?? 0;
    return is(event, 'pod.unschedulable') && latestTimeOf('pod.bound') > latestTimeOf('pod.created');
  }

  /**
   * Rejects a link that would add an event to a CPU overload incident although an overload cannot cause that
   * event.
   */
  #isPlausible(event: Event, cause: Event, recordedLinks: readonly Link[]): boolean {
    const isOverload = this.#openIncidentsOf(cause).some(overloadOf);
    return !isOverload || canFollowFromOverload(event, cause, this.#hasContextCause(recordedLinks));
  }

  #assignToIncidents(event: Event, reportedLinks: readonly Link[]): void {
    const recordedLinks = reportedLinks.filter(({ cause }) => this.#isPlausible(event, cause, reportedLinks));
    const repairedKeys = [
      ...this.#conditionLedger.keysRepairedBy(event),
      ...this.#totalFailuresEndedBy(event),
    ];
    const repairedConditions = this.#conditionLedger.find(...repairedKeys);
    const links = [...recordedLinks, ...this.#inferCauses(event, recordedLinks)];
    const incidents = this.#incidentsFor(event, links, repairedConditions);
    const waitingIncidents = new Map(
      repairedConditions.flatMap((condition) =>
        this.#openIncidentsOf(condition.onset).map((graph) => [graph, condition] as const),
      ),
    );
    this.#conditionLedger.close(event, repairedKeys);
    for (const graph of incidents) this.#addToIncident(graph, event, links);
    for (const [graph, { type, onset }] of [...waitingIncidents].reverse()) {
      if (incidents.includes(graph)) continue;
      // The return of any instance ends a total failure, but does not follow from the failure of another one.
      const isUnrelated = type === 'noInstance' && onset.name !== event.name;
      const repairLinks: Link[] = isUnrelated ? [] : [{ cause: onset, rule: 'closes-condition' }];
      if (this.incidentsByEvent.has(event)) graph.addExternal(event, repairLinks);
      else this.#addToIncident(graph, event, [...repairLinks, ...links]);
    }
  }

  /**
   * Applies the inference rules if no recorded cause belongs to an open incident. They always apply to Raft
   * election events, which may also belong to a newer incident.
   */
  #inferCauses(event: Event, recordedLinks: readonly Link[]): Link[] {
    const knownIncidents = recordedLinks.flatMap(({ cause }) => this.#openIncidentsOf(cause));
    if (knownIncidents.length > 0 && !isElection(event)) return [];
    const context: RuleContext = {
      model: this.#model,
      graphs: [...this.#openGraphs],
      hasContextCause: this.#hasContextCause(recordedLinks),
      findOpeningEvent: (...keys) => {
        const openers = this.#conditionLedger.find(...keys).map(({ onset }) => onset);
        const graph = newestIncident(openers.flatMap((opener) => this.#openIncidentsOf(opener)));
        return graph && openers.findLast((opener) => this.#openIncidentsOf(opener).includes(graph));
      },
    };
    for (const [rule, findCause] of rules) {
      const cause = findCause(event, context);
      if (cause === undefined || !this.#isPlausible(event, cause, recordedLinks)) continue;
      return this.#openIncidentsOf(cause).some((graph) => knownIncidents.includes(graph))
        ? []
        : [{ cause, rule }];
    }
    return [];
  }

  /**
   * Chooses among the incidents of the event's causes. Prefers an incident with an open condition that
   * concerns the event, and otherwise the newest incident.
   */
  #incidentsFor(
    event: Event,
    links: readonly Link[],
    repairedConditions: readonly Condition[],
  ): IncidentGraph[] {
    const candidates = [...new Set(links.flatMap(({ cause }) => this.#openIncidentsOf(cause)))];
    const isShared = is(event, 'command.mended') || (isAbout(event, 'informers') && candidates.length > 0);
    if (isShared || candidates.length === 1) return candidates;
    const waitingIncidents = this.#conditionsConcerning(event, repairedConditions).flatMap(({ onset }) =>
      this.#openIncidentsOf(onset),
    );
    const incident =
      newestIncident(candidates.filter((graph) => waitingIncidents.includes(graph))) ??
      newestIncident(candidates) ??
      this.#incidentForRoot(event, links);
    return incident === undefined ? [] : [incident];
  }

  #conditionsConcerning(event: Event, repairedConditions: readonly Condition[]): readonly Condition[] {
    // A partitioned leader steps down because of the partition, even if other members have failed since.
    if (is(event, 'raft.steppedDown')) return this.#conditionLedger.find(['unresponsive', event.instance]);
    if (isAbout(event, 'raft')) return is(event, 'raft.majorityBack') ? repairedConditions : [];
    return [
      ...repairedConditions,
      ...this.#conditionLedger.find(['down', event.name], ...keysOpenedBy(event)),
    ];
  }

  #incidentForRoot(event: Event, links: readonly Link[]): IncidentGraph | undefined {
    if (!canOpenIncident(event) || this.#isContext(event)) return undefined;
    const pause = links.find(({ cause }) => is(cause, 'component.silent'))?.cause;
    if (pause === undefined && isPartOfStartup(event, this.#startTimesMs)) return undefined;
    const existing = this.#incidentToJoin(event, links);
    if (existing !== undefined) return existing;
    const graph = new IncidentGraph(pause ?? event, this.#model.evidence.omissions);
    this.#allGraphs.push(graph);
    return graph;
  }

  #incidentToJoin(event: Event, links: readonly Link[]): IncidentGraph | undefined {
    const overload = links.find(({ cause }) => is(cause, 'machine.overloaded'))?.cause;
    if (overload !== undefined)
      return [...this.#openGraphs].findLast((graph) => continuesEpisode(graph, overload, event));
    const recurringIncident = event.group === undefined ? undefined : this.#incidentByGroup.get(event.group);
    if (recurringIncident !== undefined && event.timeMs - recurringIncident.lastMs < recurrenceMs)
      return recurringIncident;
    const candidates = [...this.#openGraphs].filter(
      (graph) => roleOf(event) === 'symptom' || !overloadOf(graph),
    );
    return (
      this.#contextOf(links).flatMap((cause) => this.#openIncidentsOf(cause))[0] ??
      findSimultaneousIncident(event, candidates, this.#model)
    );
  }

  #addToIncident(graph: IncidentGraph, event: Event, links: readonly Link[]): void {
    this.#openGraphs.add(graph);
    const linksInGraph = (candidates: readonly Link[] = []) =>
      candidates.filter(({ cause }) => graph.links.has(cause));
    const existingLinks = linksInGraph(links);
    for (const context of this.#contextOf(links)) {
      if (this.#openIncidentsOf(context).length > 0) continue;
      const contextLinks = linksInGraph(this.#recordedLinks.get(context));
      graph.add(
        context,
        contextLinks.length === 0 && is(context, 'app.affected') ? existingLinks : contextLinks,
      );
      this.incidentsByEvent.add(context, graph);
    }
    const causes = [...new Set([...existingLinks, ...linksInGraph(links)])];
    graph.add(event, causes);
    this.incidentsByEvent.add(event, graph);
    if (causes.length === 0 && canOpenIncident(event)) graph.roots.push(event);
    if (event.group !== undefined && !overloadOf(graph)) this.#incidentByGroup.set(event.group, graph);
    const totalFailureKeys = this.#model.totalFailures
      .filter(({ onset }) => onset === event)
      .map(({ componentKind }): ConditionKey => ['noInstance', componentKind]);
    const keys = keysOpenedBy(event).filter(
      (key) => affectsCluster(key, event, graph) && !this.#pausesOnlyPods(key, event, graph),
    );
    graph.conditions.push(...this.#conditionLedger.open(event, [...keys, ...totalFailureKeys]));
  }

  /**
   * Whether a pause targets a kubelet that is already down. An injected fault does this to freeze only the
   * kubelet's pods.
   */
  #pausesOnlyPods([type, name]: ConditionKey, event: Event, graph: IncidentGraph): boolean {
    if (type !== 'paused' || !graph.has('fault.injected')) return false;
    const downSinceMs = this.#conditionLedger.find(['down', name]).at(-1)?.onset.timeMs;
    const latestTimeOf = (kind: Event['kind']) =>
      this.#suspects.index.latest(kind, `component/${name}`, event)?.timeMs ?? 0;
    return (
      downSinceMs !== undefined &&
      downSinceMs > Math.max(latestTimeOf('command.mended'), latestTimeOf('component.started'))
    );
  }

  #totalFailuresEndedBy(event: Event): ConditionKey[] {
    const isBack =
      is(event, 'component.ready', 'component.answering') ||
      (is(event, 'component.added') && !event.inferred);
    const isStillDown = (kind: string) =>
      this.#model.totalFailures.some(
        ({ componentKind, fromMs, returnMs }) =>
          componentKind === kind && fromMs <= event.timeMs && event.timeMs < returnMs,
      );
    return (isBack ? [event.name] : componentsRemovedBy(event))
      .flatMap((name) => componentKindOf(name) ?? [])
      .filter((kind) => !isStillDown(kind))
      .map((kind) => ['noInstance', kind]);
  }

  #isContext(event: Event): boolean {
    return roleOf(event) === 'context' || this.#model.briefPauses.has(event);
  }

  /** Returns the context events that these links lead to, causes first. */
  #contextOf(links: readonly Link[] = []): Event[] {
    return links.flatMap(({ cause }) =>
      this.#isContext(cause) ? [...this.#contextOf(this.#recordedLinks.get(cause)), cause] : [],
    );
  }

  #hasContextCause(links: readonly Link[]): boolean {
    return this.#contextOf(links).some((cause) => !is(cause, 'app.affected'));
  }
}

/** Whether the rest of the cluster has to wait for a condition that a component reports about itself. */
function affectsCluster([type]: ConditionKey, event: Event, graph: IncidentGraph): boolean {
  if (!is(event, 'connection.lost', 'raft.leaderLost', 'raft.steppedDown')) return true;
  if (graph.losses().some(({ name }) => name === event.instance)) return false;
  // A leader that is cut off may step down after its successor's first commit.
  if (type === 'noLeader')
    return graph.events('raft.committed').every(({ timeMs }) => event.timeMs - timeMs >= lateReportMs);
  if (type !== 'disconnected') return true;
  // A client that was idle or paused notices the loss late, and nothing has waited for it.
  const timeoutMs = event.wait === undefined ? 0 : limits.pingAfterMs + limits.silenceMaxMs;
  return event.timeMs - (graph.links.get(event)?.[0]?.cause ?? event).timeMs <= timeoutMs + reactionMs;
}
