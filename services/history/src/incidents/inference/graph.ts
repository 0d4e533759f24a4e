import type { InferenceRule } from '@kubelab/history/incidents';
import type { StepKind } from '@kubelab/telemetry';
import type { Condition, ConditionType } from '../model/conditions.js';
import { type Event, serviceIn } from '../model/events.js';
import type { Omission } from '../model/evidence.js';
import { Multimap } from '../model/multimap.js';

/** An edge from an event to one of its causes. */
export interface Link {
  readonly cause: Event;
  /** The rule that inferred this link. Absent if a component recorded the cause itself. */
  readonly rule?: InferenceRule | undefined;
}

/**
 * The cause-and-effect graph of one incident: a failure, or several simultaneous failures, and all resulting
 * events. Events are never removed.
 */
export class IncidentGraph {
  /**
   * The failure that opened the incident, or its first symptom. A change or a CPU shortage that led to it may
   * be earlier.
   */
  readonly root: Event;
  /**
   * All events, each after its causes. Includes events of other incidents that close one of this incident's
   * conditions.
   */
  readonly links = new Map<Event, readonly Link[]>();
  /** The failures that have no cause in this graph: `root`, and those simultaneous with it. */
  readonly roots: Event[] = [];
  /** The problems, such as "etcd has no leader", that the incident's events have opened. */
  readonly conditions: Condition[] = [];
  readonly #eventsByKind = new Multimap<StepKind, Event>();
  readonly #eventsByService = new Multimap<string, Event>();
  /** Set if some events of a long incident were left out of the evidence. */
  readonly omission: Omission | undefined;
  lastMs: number;

  constructor(root: Event, omissions: readonly Omission[] = []) {
    this.root = root;
    this.omission = omissions.find(
      (other) => other.root.subject === root.subject && other.root.timeMs === root.timeMs,
    );
    // Count the omitted period as activity, because a period without events would close the incident.
    this.lastMs = this.omission?.untilMs ?? 0;
  }

  get startMs(): number {
    return this.root.timeMs;
  }

  add(event: Event, links: readonly Link[]): void {
    this.addExternal(event, links);
    this.#eventsByKind.add(event.kind, event);
    const service = serviceIn(event);
    if (service !== undefined) this.#eventsByService.add(service, event);
  }

  /** Adds an event of another incident to the graph. `events` and `has` ignore it. */
  addExternal(event: Event, links: readonly Link[]): void {
    this.links.set(event, links);
    this.lastMs = Math.max(this.lastMs, event.timeMs);
  }

  /** Returns the incident's own events of these kinds. */
  events(...kinds: readonly StepKind[]): Event[] {
    return kinds.flatMap((kind) => this.#eventsByKind.list(kind));
  }

  conditionsOf(...types: readonly ConditionType[]): Condition[] {
    return this.conditions.filter(({ type }) => types.includes(type));
  }

  /** Returns the events in which a component exited or stopped responding. */
  losses(): Event[] {
    return this.events('component.ended', 'component.silent');
  }

  has(...kinds: readonly StepKind[]): boolean {
    return kinds.some((kind) => this.#eventsByKind.has(kind));
  }

  eventsAbout(service: string): readonly Event[] {
    return this.#eventsByService.list(service);
  }

  /** Returns the components that failed, or that the root acts on. */
  components(): string[] {
    return [...new Set([...this.losses().map(({ name }) => name), ...this.root.targets])];
  }
}

export interface Incidents {
  /** Sorted by start time. */
  readonly graphs: readonly IncidentGraph[];
  /** Returns the incident to which the event belongs. */
  ownerOf(event: Event): IncidentGraph | undefined;
}
