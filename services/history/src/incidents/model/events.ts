import type { StepCause, StepKind, StepRecord, StepWithout } from '@kubelab/telemetry';
import type { EvidenceRecord } from './evidence.js';
import { isObserver, nameOf } from './names.js';
import { forever, type Span } from './spans.js';
import { clockErrorMs, reactionMs } from './tolerances.js';

type Wording = Pick<StepRecord, 'text' | 'title' | 'remedy'>;
type EventFields = StepWithout<keyof Wording | 'targets', StepRecord>;

/**
 * An event in the incident model, such as a component exit or a Raft election (not a Kubernetes Event). It
 * happened between `earliestMs` and `latestMs`, most likely at `timeMs`.
 */
export type Event = EventFields & {
  /** The subject without its type: a component, a Raft term, a fault ID, or `NAMESPACE/NAME`. */
  readonly name: string;
  readonly earliestMs: number;
  readonly latestMs: number;
  readonly targets: readonly string[];
  readonly causes: readonly StepCause[];
  /**
   * The index of the stored record from which the event was read, or -1 for a derived event. The records of
   * one process arrive in the order of their creation.
   */
  readonly arrival: number;
  /**
   * The recorded human-readable text. Only the code in `report/` may read it. Absent if the model derived or
   * corrected the event.
   */
  readonly wording?: Wording | undefined;
  /** For a silence: the CPU shortage that explains it. The component has not failed, but is slow. */
  readonly starvedBy?: Event | undefined;
};

/**
 * - `action`, `failure`: opens an incident, unless one of its causes already belongs to an incident
 * - `symptom`: opens an incident in the same way, but the underlying failure is unknown
 * - `context`: joins an incident only as the cause of another event
 * - `reaction`: joins the incident of its cause
 */
type Role = 'action' | 'failure' | 'symptom' | 'context' | 'reaction';

const roles: Readonly<Partial<Record<StepKind, Role>>> = {
  'command.given': 'action',
  'fault.injected': 'action',
  'component.stopping': 'failure',
  'component.failed': 'failure',
  'component.ended': 'failure',
  'component.exited': 'failure',
  'component.silent': 'failure',
  'container.unhealthy': 'failure',
  'container.crashed': 'failure',
  'job.failed': 'failure',
  'machine.ended': 'failure',
  'machine.silent': 'failure',
  'cluster.ended': 'failure',
  'cluster.paused': 'failure',
  'app.failing': 'failure',
  'informers.stalled': 'failure',
  'raft.leaderLost': 'symptom',
  'raft.steppedDown': 'symptom',
  'raft.transferFailed': 'symptom',
  'lease.holderLost': 'symptom',
  'node.missed': 'symptom',
  'node.lost': 'symptom',
  'api.stalled': 'symptom',
  'raft.transferStarted': 'context',
  'app.changed': 'context',
  'app.affected': 'context',
  'machine.overloaded': 'context',
};

export function roleOf({ kind, endsHere, isJobAttempt }: EventFields): Role {
  if (isJobAttempt) return 'context';
  const role = roles[kind] ?? 'reaction';
  // `endsHere` means that the recovery needs no further event, so such a symptom opens no incident.
  return role === 'symptom' && endsHere === true ? 'reaction' : role;
}

export const canOpenIncident = (fields: EventFields): boolean =>
  !['context', 'reaction'].includes(roleOf(fields));

export const is = (event: EventFields, ...kinds: readonly StepKind[]): boolean => kinds.includes(event.kind);

type KindPrefix<Kind = StepKind> = Kind extends `${infer Prefix}.${string}` ? Prefix : never;

/** Whether the event's kind starts with one of the prefixes, as 'raft.vote' starts with 'raft'. */
export const isAbout = (event: Pick<EvidenceRecord, 'kind'>, ...prefixes: readonly KindPrefix[]): boolean =>
  prefixes.some((prefix) => event.kind.startsWith(prefix));

export const isExit = (event: EventFields): boolean => is(event, 'component.ended', 'component.exited');

/** Whether the event may have happened well before its time, because nobody saw it happen. */
export const mayBeDatedLate = ({ timeMs, earliestMs }: Event): boolean => timeMs - earliestMs > reactionMs;

export const rangeOf = ({ earliestMs, latestMs }: Event): Span => ({ fromMs: earliestMs, toMs: latestMs });

export const isPauseCommand = ({ subject }: EventFields): boolean => subject === 'command/pause';

export const sortByTime = <Item extends Event>(events: readonly Item[]): Item[] =>
  events.toSorted((a, b) => a.timeMs - b.timeMs);

/** Returns the components that this event removes from the cluster. */
export function componentsRemovedBy({ kind, subject, name, targets }: Event): readonly string[] {
  if (kind === 'component.removed') return [name];
  return kind === 'command.given' && subject === 'command/remove' ? targets : [];
}

/** Returns `NAMESPACE/NAME` if the event is about a Service or one of its endpoints. */
export function serviceIn({ subject, name }: Event): string | undefined {
  const isAboutService = subject.startsWith('service/') || subject.startsWith('endpoint/');
  return isAboutService ? name.split('/', 2).join('/') : undefined;
}

export function createEvent(
  fields: EventFields & Pick<StepRecord, 'targets'>,
  arrival = -1,
  wording?: Wording,
): Event {
  const { timeMs, earliestMs = timeMs, latestMs = timeMs, targets = [], causes = [] } = fields;
  return { ...fields, name: nameOf(fields.subject), earliestMs, latestMs, targets, causes, arrival, wording };
}

export const clusterFields = { instance: 'the cluster', subject: 'cluster/all' } as const;

export function withExactTime(event: Event, timeMs: number): Event {
  return { ...event, timeMs, earliestMs: timeMs, latestMs: timeMs };
}

/** Converts an observation of a component, such as "not responding", to an exit at the same time. */
export function asExit(observation: Event, machine = observation.machine): Event {
  const { instance, name, timeMs, earliestMs, latestMs, causes, inferred, arrival, dockerAction } =
    observation;
  const fields = { instance, timeMs, earliestMs, latestMs, causes, inferred, machine, dockerAction };
  return createEvent({ kind: 'component.ended', subject: `component/${name}`, ...fields }, arrival);
}

/** Converts the stored steps to events, sorted by time and without duplicates. */
export function readEvents(records: readonly EvidenceRecord[]): Event[] {
  const lastSeenAtMs = new Map<string, number>();
  const repeats = ({ kind, subject, timeMs }: StepRecord, detail: unknown, windowMs: number) => {
    const identity = JSON.stringify([kind, subject, detail]);
    const previousAtMs = lastSeenAtMs.get(identity) ?? forever;
    lastSeenAtMs.set(identity, timeMs);
    return Math.abs(timeMs - previousAtMs) < windowMs;
  };
  // An object change is reported once per symptom, a restarted kubelet reports old crashes again, and an
  // observer component reports a lost connection once per etcd client.
  const isDuplicate = (record: StepRecord) => {
    if (is(record, 'app.changed')) return repeats(record, record.timeMs, clockErrorMs);
    if (is(record, 'container.crashed')) return repeats(record, record.container, clockErrorMs);
    const isPerClient =
      isAbout(record, 'connection') && record.subject.endsWith('/etcd-raft') && isObserver(record.instance);
    return isPerClient && repeats(record, record.server ?? record.causes?.[0]?.subject, reactionMs);
  };
  return sortByTime(
    records.flatMap((record, arrival) => {
      if (record.kind === 'component.observed') return [];
      const { text, title, remedy, ...fields } = record;
      return isDuplicate(record) ? [] : createEvent(fields, arrival, { text, title, remedy });
    }),
  );
}
