import { limits } from '@kubelab/wire';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Condition, type ConditionKey, ConditionLedger, keysOpenedBy } from '../model/conditions.js';
import { byTime, canOpenIncident, type Event, is, isAbout, removedBy, roleOf } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { componentKindOf, isOneOf } from '../model/names.js';
import { aftermathMs, reactionMs, recurrenceMs } from '../model/tolerances.js';
import { unexplainedStalls } from './api-impact.js';
import { inCausalOrder } from './causal-order.js';
import { IncidentGraph, type Incidents, type Link } from './graph.js';
import { RecordedCauses } from './recorded-causes.js';
import { isPartOfShutdown, isPartOfStartup, simultaneousIncident } from './roots.js';
import { isElection, type RuleContext, rules } from './rules.js';

/** An incident is what a root reaches through recorded and inferred links. */
export function groupIntoIncidents(model: ClusterModel): Incidents {
  const grouping = new Grouping(model);
  const graphs = grouping.run().filter(({ root }) => !isPartOfShutdown(root, model));
  const kept = new Set(graphs);
  return {
    graphs: graphs.sort((a, b) => a.startMs - b.startMs),
    ownerOf: (event) => grouping.owners.list(event).find((graph) => kept.has(graph)),
  };
}

const newest = (graphs: readonly IncidentGraph[]) => graphs.toSorted((a, b) => a.startMs - b.startMs).at(-1);

class Grouping {
  /** An event has at most one incident. Only a command that repairs several failures has more. */
  readonly owners = new Multimap<Event, IncidentGraph>();
  readonly #model: ClusterModel;
  readonly #recorded: RecordedCauses;
  readonly #graphs: IncidentGraph[] = [];
  readonly #ledger = new ConditionLedger();
  readonly #byGroup = new Map<string, IncidentGraph>();
  readonly #startedMs = new Map<string, number>();
  readonly #links: ReadonlyMap<Event, readonly Link[]>;

  constructor(model: ClusterModel) {
    this.#model = model;
    this.#recorded = new RecordedCauses(model);
    const events = model.events.filter((event) => !isAbout(event, 'api') && !this.#isStale(event));
    this.#links = inCausalOrder(byTime([...events, ...unexplainedStalls(model)]), (event) =>
      this.#recorded.of(event),
    );
  }

  run(): IncidentGraph[] {
    for (const [event, links] of inCausalOrder([...this.#links.keys()], (event) =>
      this.#withLateNode(event),
    )) {
      if (is(event, 'component.started')) this.#startedMs.set(event.instance, event.timeMs);
      if (this.#model.shutdowns.includes(event)) {
        const open = this.#graphs.filter(({ conditions }) => conditions.some(({ closedBy }) => !closedBy));
        for (const graph of open) graph.mention(event, []);
      } else {
        this.#place(event, links);
      }
    }
    return this.#graphs;
  }

  /** A scheduler that was paused fails to bind a pod that its successor has bound. */
  #isStale(event: Event): boolean {
    const lastMs = (kind: Event['kind']) =>
      this.#recorded.index.latest(kind, event.subject, event)?.timeMs ?? 0;
    return is(event, 'pod.unschedulable') && lastMs('pod.bound') > lastMs('pod.created');
  }

  /** Connections fail before anybody notices that their node is gone. */
  #withLateNode(event: Event): readonly Link[] {
    const links = this.#links.get(event) ?? [];
    if (!is(event, 'app.failing') || this.#hasOwnCause(links)) return links;
    const cause = this.#model.failures.find(
      ({ component, fromMs }) =>
        event.timeMs <= fromMs && fromMs <= event.timeMs + reactionMs && isOneOf(component, 'kubelet'),
    )?.onset;
    if (cause === undefined || this.#isContext(cause)) return links;
    const recovery = this.#recorded.index.latest('app.recovered', event.subject, cause);
    return (recovery?.timeMs ?? 0) >= event.timeMs ? links : [{ cause, rule: 'disturbed-traffic' }, ...links];
  }

  #place(event: Event, recorded: readonly Link[]): void {
    const repairedKeys = [...this.#ledger.repairedBy(event), ...this.#totalFailuresEndedBy(event)];
    const repaired = this.#ledger.find(...repairedKeys);
    const links = [...recorded, ...this.#infer(event, recorded)];
    const homes = this.#homesOf(event, links, repaired);
    const waiting = new Map(
      repaired.flatMap(({ openedBy }) =>
        this.owners.list(openedBy).map((graph) => [graph, openedBy] as const),
      ),
    );
    this.#ledger.close(event, repairedKeys);
    for (const graph of homes) this.#add(graph, event, links);
    for (const [graph, cause] of [...waiting].reverse()) {
      if (homes.includes(graph)) continue;
      const link = { cause, rule: 'closes-condition' } as const;
      if (this.owners.has(event)) graph.mention(event, [link]);
      else this.#add(graph, event, [link, ...links]);
    }
  }

  /** Rules fill in where no recorded cause belongs to an incident. An election may serve a newer one. */
  #infer(event: Event, recorded: readonly Link[]): Link[] {
    const known = recorded.flatMap(({ cause }) => this.owners.list(cause));
    if (known.length > 0 && !isElection(event)) return [];
    const context: RuleContext = {
      model: this.#model,
      graphs: this.#graphs,
      hasOwnCause: this.#hasOwnCause(recorded),
      openerOf: (...keys) => {
        const openers = this.#ledger.find(...keys).map(({ openedBy }) => openedBy);
        const graph = newest(openers.flatMap((opener) => this.owners.list(opener)));
        return graph && openers.findLast((opener) => this.owners.list(opener).includes(graph));
      },
    };
    for (const { name, appliesTo, causeOf } of rules) {
      const cause = appliesTo(event, context) ? causeOf(event, context) : undefined;
      if (cause === undefined) continue;
      return this.owners.list(cause).some((graph) => known.includes(graph)) ? [] : [{ cause, rule: name }];
    }
    return [];
  }

  /** Among the incidents of its causes, an event prefers one that waits for it, and then the newest. */
  #homesOf(event: Event, links: readonly Link[], repaired: readonly Condition[]): IncidentGraph[] {
    const candidates = [...new Set(links.flatMap(({ cause }) => this.owners.list(cause)))];
    if (is(event, 'command.mended')) return candidates;
    const waiting = this.#conditionsConcerning(event, repaired).flatMap(({ openedBy }) =>
      this.owners.list(openedBy),
    );
    const home =
      newest(candidates.filter((graph) => waiting.includes(graph))) ??
      newest(candidates) ??
      this.#incidentForRoot(event, links);
    return home === undefined ? [] : [home];
  }

  #conditionsConcerning(event: Event, repaired: readonly Condition[]): readonly Condition[] {
    // A leader that is cut off steps down for that reason, whatever has happened to the others since.
    if (is(event, 'raft.steppedDown')) return this.#ledger.find(['unresponsive', event.instance]);
    if (isAbout(event, 'raft')) return is(event, 'raft.majorityBack') ? repaired : [];
    return [...repaired, ...this.#ledger.find(['down', event.name], ...keysOpenedBy(event))];
  }

  #incidentForRoot(event: Event, links: readonly Link[]): IncidentGraph | undefined {
    if (!canOpenIncident(event) || this.#isContext(event)) return undefined;
    const pause = links.find(({ cause }) => is(cause, 'component.silent'))?.cause;
    if (pause === undefined && isPartOfStartup(event, this.#startedMs)) return undefined;
    const group = links.find(({ rule }) => rule === 'cpu-shortage')?.rule ?? event.group;
    const recurring = group === undefined ? undefined : this.#byGroup.get(group);
    const existing =
      recurring !== undefined && event.timeMs - recurring.lastMs < recurrenceMs
        ? recurring
        : (this.#contextOf(links).flatMap((cause) => this.owners.list(cause))[0] ??
          simultaneousIncident(event, this.#graphs, this.#model));
    const graph = existing ?? new IncidentGraph(pause ?? event);
    if (existing === undefined) this.#graphs.push(graph);
    if (group !== undefined) this.#byGroup.set(group, graph);
    return graph;
  }

  #add(graph: IncidentGraph, event: Event, links: readonly Link[]): void {
    const within = (candidates: readonly Link[] = []) =>
      candidates.filter(({ cause }) => graph.links.has(cause));
    const origins = within(links);
    for (const context of this.#contextOf(links)) {
      if (this.owners.has(context)) continue;
      const own = within(this.#links.get(context));
      graph.add(context, own.length === 0 && is(context, 'app.affected') ? origins : own);
      this.owners.add(context, graph);
    }
    const causes = [...new Set([...origins, ...within(links)])];
    graph.add(event, causes);
    this.owners.add(event, graph);
    if (causes.length === 0) graph.roots.push(event);
    if (event.group !== undefined) this.#byGroup.set(event.group, graph);
    const totals = this.#model.totalFailures
      .filter(({ onset }) => onset === event)
      .map(({ componentKind }): ConditionKey => ['noInstance', componentKind]);
    const keys = keysOpenedBy(event).filter((key) => matters(key, event, graph));
    graph.conditions.push(...this.#ledger.open(event, [...keys, ...totals]));
  }

  #totalFailuresEndedBy(event: Event): ConditionKey[] {
    const isBack =
      is(event, 'component.ready', 'component.answering') ||
      (is(event, 'component.added') && !event.inferred);
    const continues = (kind: string) =>
      this.#model.totalFailures.some(
        ({ componentKind, fromMs, toMs }) =>
          componentKind === kind && fromMs <= event.timeMs && event.timeMs < toMs,
      );
    return (isBack ? [event.name] : removedBy(event))
      .flatMap((name) => componentKindOf(name) ?? [])
      .filter((kind) => !continues(kind))
      .map((kind) => ['noInstance', kind]);
  }

  #isContext(event: Event): boolean {
    return roleOf(event) === 'context' || this.#model.briefPauses.has(event);
  }

  /** Returns the context events that these links lead to, causes first. */
  #contextOf(links: readonly Link[] = []): Event[] {
    return links.flatMap(({ cause }) =>
      this.#isContext(cause) ? [...this.#contextOf(this.#links.get(cause)), cause] : [],
    );
  }

  #hasOwnCause(links: readonly Link[]): boolean {
    return this.#contextOf(links).some((cause) => !is(cause, 'app.affected'));
  }
}

/** Whether the rest of the cluster has to wait for a condition that a component reports about itself. */
function matters([type]: ConditionKey, event: Event, graph: IncidentGraph): boolean {
  if (!is(event, 'connection.lost', 'raft.leaderLost', 'raft.steppedDown')) return true;
  if (graph.events('component.ended', 'component.silent').some(({ name }) => name === event.instance))
    return false;
  // A leader that is cut off may step down after its successor's first commit.
  if (type === 'noLeader')
    return graph.events('raft.committed').every(({ timeMs }) => event.timeMs - timeMs >= aftermathMs);
  if (type !== 'disconnected') return true;
  // A client that was idle or paused notices the loss late, and nothing has waited for it.
  const timeoutMs = event.wait === undefined ? 0 : limits.quietMs + limits.silenceMaxMs;
  return event.timeMs - (graph.links.get(event)?.[0]?.cause ?? event).timeMs <= timeoutMs + reactionMs;
}
