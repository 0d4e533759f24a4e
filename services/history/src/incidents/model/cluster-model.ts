import { type ApiOutages, apiOutagesIn, dateOutages } from './api-outages.js';
import { shutdownsIn, withCommonCauses } from './correlated-failures.js';
import { type Event, is, isExit, sortByTime } from './events.js';
import type { Evidence } from './evidence.js';
import {
  type Action,
  actionsIn,
  type Disturbance,
  downtimeOf,
  type Failure,
  failuresIn,
} from './failures.js';
import { collectPerMembership, membershipsOf } from './membership.js';
import { Multimap } from './multimap.js';
import { componentKindOf, isComponentKind, isObserver } from './names.js';
import { withComponentPeriods } from './periods/derive.js';
import { cpuShortagesIn } from './periods/starvation.js';
import { deriveQuorumEvents } from './quorum.js';
import { covers, forever, intersectSpans, mergeSpans, type Span, widenSpan } from './spans.js';
import { detectionMs, expiryMs, reactionMs } from './tolerances.js';
import { dateByWriteOutages } from './write-outages.js';

/**
 * A period in which every instance of a component kind had failed. `onset` is the failure of the last
 * remaining instance.
 */
export interface TotalFailure extends Disturbance {
  readonly componentKind: string;
  /** When an instance was back. The failure lasts longer if that instance has to wait for a Lease. */
  readonly returnMs: number;
}

/**
 * The cluster's history as events and failure periods. Later stages of the analysis link these events and
 * group them into incidents.
 */
export interface ClusterModel {
  /** The recorded data from which the model was built. */
  readonly evidence: Evidence;
  /** Sorted by time. */
  readonly events: readonly Event[];
  readonly failures: readonly Failure[];
  readonly totalFailures: readonly TotalFailure[];
  /** The kubelab commands and injected faults, with the periods in which they were in effect. */
  readonly actions: readonly Action[];
  readonly cpuShortages: readonly Disturbance[];
  /** The onsets of pauses that are too short to be incidents, unless something reacts to them. */
  readonly briefPauses: ReadonlySet<Event>;
  /** One event for each `kubelab down`. */
  readonly shutdowns: readonly Event[];
  readonly api: ApiOutages;
}

export function buildModel(evidence: Evidence): ClusterModel {
  const linkedEvents = withCommonCauses(withComponentPeriods(evidence), evidence);
  const api = apiOutagesIn(linkedEvents, failuresIn(linkedEvents), evidence);
  const events = dateByWriteOutages(linkedEvents, api.writes);
  const failures = failuresIn(events);
  const cpuShortages = cpuShortagesIn(events);
  const briefPauses = new Set(events.filter((event) => isBriefPause(event, cpuShortages, api)));
  return {
    evidence,
    events: sortByTime([...events, ...deriveQuorumEvents(events, failures, api.writes, evidence)]),
    failures,
    totalFailures: totalFailuresIn(events, failures, evidence),
    actions: actionsIn(events),
    cpuShortages,
    briefPauses,
    shutdowns: shutdownsIn(events),
    api: dateOutages(
      api,
      events.filter((event) => !briefPauses.has(event)),
    ),
  };
}

function totalFailuresIn(
  events: readonly Event[],
  failures: readonly Failure[],
  evidence: Evidence,
): TotalFailure[] {
  const byKind = Multimap.of(
    failures.filter(({ component, onset }) => !isObserver(component) && !onset.starvedBy).flatMap(downtimeOf),
    ({ onset }) => [componentKindOf(onset.name) ?? []].flat(),
  );
  return [...byKind.keys()].sort().flatMap((componentKind) => {
    const downtimes = byKind.list(componentKind);
    const spans = collectPerMembership(membershipsOf(componentKind, events, evidence.components), (names) =>
      intersectSpans(names.map((name) => downtimes.filter(({ onset }) => onset.name === name))),
    );
    return mergeSpans(spans).flatMap((span) => {
      const onset = downtimes.findLast(({ fromMs }) => fromMs === span.fromMs)?.onset;
      if (onset === undefined) return [];
      const needsLease = isExit(onset) && ['scheduler', 'controller-manager'].includes(componentKind);
      const toMs = needsLease ? takeoverMsAfter(span, componentKind, events, evidence) : span.toMs;
      return { ...span, toMs, returnMs: span.toMs, componentKind, onset };
    });
  });
}

/** A restarted scheduler or controller-manager may have to wait for the Lease of a dead one to expire. */
function takeoverMsAfter(
  { fromMs, toMs }: Span,
  kind: string,
  events: readonly Event[],
  { nowMs }: Evidence,
) {
  const period = { fromMs, toMs: toMs + expiryMs };
  const eventsOfKind = events.filter(
    (event) => covers(period, event.timeMs) && isComponentKind(event.instance, kind),
  );
  if (!eventsOfKind.some((event) => is(event, 'component.ready') && event.timeMs === toMs)) return toMs;
  const takeover = eventsOfKind.find((event) => is(event, 'lease.acquired'));
  return Math.max(toMs, takeover?.timeMs ?? (nowMs < period.toMs ? forever : toMs));
}

function isBriefPause(event: Event, cpuShortages: readonly Span[], api: ApiOutages): boolean {
  const { timeMs, latestMs, untilMs, name } = event;
  if (!is(event, 'component.silent') || untilMs === undefined || event.dockerAction !== undefined)
    return false;
  // During a CPU shortage, tolerate pauses twice as long, because a process also waits for its threads and
  // child processes.
  const isBusy = cpuShortages.some((shortage) => covers(widenSpan(shortage, detectionMs), timeMs));
  if (untilMs - latestMs >= (isBusy ? 2 : 1) * reactionMs) return false;
  const stallsWrites = api.writes.some(({ fromMs }) => covers({ fromMs: timeMs, toMs: untilMs }, fromMs));
  return !(stallsWrites && isComponentKind(name, 'etcd-raft', 'apiserver'));
}
