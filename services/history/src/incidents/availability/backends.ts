import type { ConnectionCount, ServiceAvailability } from '@kubelab/history/availability';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isAbout, isExit } from '../model/events.js';
import { type Disturbance, downtimeOf, type Failure } from '../model/failures.js';
import { isComponentKind } from '../model/names.js';
import {
  clipSpans,
  covers,
  forever,
  intersectSpans,
  mergeSpans,
  overlap,
  type Span,
  widenSpan,
} from '../model/spans.js';
import {
  detectionMs,
  expiryMs,
  inFlightMs,
  longestTimeoutMs,
  sampleGapMs,
  timingErrorMs,
} from '../model/tolerances.js';

/**
 * A period in which an injected fault, a kubelab command or a node failure affects pods. Its `onset` is the
 * event that began it.
 */
export interface PodDisturbance extends Disturbance {
  /** The names of the affected nodes, and the affected pods as `NAMESPACE/NAME`. */
  readonly places: readonly string[];
  /** True if the pods are dead or frozen. Otherwise some clients may still reach them. */
  readonly stopsPods: boolean;
}

/**
 * Whether a kubelet failure is a failure of its whole Docker Compose container, which also holds the node's
 * pods. A kubelab command, injected fault or crash affects only the kubelet process.
 */
export function isNodeContainerFailure({ component, onset }: Failure, model: ClusterModel): boolean {
  if (!model.evidence.isCompose || !isComponentKind(component, 'kubelet')) return false;
  const isTargeted = model.actions.some(
    (action) =>
      action.targets.includes(component) && covers(widenSpan(action, timingErrorMs, 0), onset.timeMs),
  );
  return !isTargeted && !is(onset, 'component.failed') && !onset.starvedBy && !model.briefPauses.has(onset);
}

export function podDisturbancesIn(model: ClusterModel): PodDisturbance[] {
  const actionDisturbances = model.actions.map((action) => {
    const { pods = [], includesPods, sendsSignals } = action.onset;
    const stopsPods = is(action.onset, 'command.given') || sendsSignals === true;
    return { ...action, places: [...pods, ...(includesPods ? action.targets : [])], stopsPods };
  });
  const containerDisturbances = model.failures
    .filter((failure) => isNodeContainerFailure(failure, model))
    .flatMap(downtimeOf)
    .map((downtime) => ({ ...downtime, places: [downtime.onset.name], stopsPods: true }));
  return [...actionDisturbances, ...containerDisturbances].filter(({ places }) => places.length > 0);
}

/** The periods in which the pods behind a Service were missing or affected by a failure. */
export interface BackendHealth {
  /** The Service had no ready endpoint. */
  readonly empty: readonly Span[];
  /** All its ready endpoints were dead or frozen. */
  readonly stopped: readonly Span[];
  /** All its ready endpoints were disturbed in some way. */
  readonly allDisturbed: readonly Span[];
  /** At least one ready endpoint was disturbed. */
  readonly disturbed: readonly PodDisturbance[];
}

/** `routingEvents` are the steps in which the controller and the proxies have changed the endpoints. */
export function backendHealthOf(
  { endpoints, connections, observations = [], backends = [] }: ServiceAvailability,
  disturbances: readonly PodDisturbance[],
  routingEvents: readonly Event[],
  nowMs: number,
): BackendHealth {
  const stopped: Span[] = [];
  const allDisturbed: Span[] = [];
  const disturbed: PodDisturbance[] = [];
  for (const [index, { timeMs, pods, nodes }] of backends.entries()) {
    const activeDisturbances = clipSpans(disturbances, {
      fromMs: timeMs,
      toMs: backends[index + 1]?.timeMs ?? forever,
    });
    const disturbancesAt = (nodeOrPod: string) =>
      activeDisturbances.filter(({ places }) => places.includes(nodeOrPod));
    for (const places of [pods, nodes]) {
      disturbed.push(...places.flatMap(disturbancesAt));
      allDisturbed.push(...intersectSpans(places.map(disturbancesAt)));
      stopped.push(
        ...intersectSpans(
          places.map((nodeOrPod) => disturbancesAt(nodeOrPod).filter(({ stopsPods }) => stopsPods)),
        ),
      );
    }
  }
  const recordedEmpty = endpoints.flatMap(({ timeMs, ready, isDeleted }, index) =>
    ready > 0 || isDeleted ? [] : { fromMs: timeMs, toMs: endpoints[index + 1]?.timeMs ?? forever },
  );
  // history-0 dates a change that its watch has missed by the next list. The controller's step is exact.
  const empty = mergeSpans(recordedEmpty).map((span) => {
    const last = routingEvents.findLast((event) => isAbout(event, 'endpoint') && covers(span, event.timeMs));
    const isMissed =
      last?.kind === 'endpoint.added' && last.timeMs + detectionMs < Math.min(span.toMs, nowMs);
    return isMissed ? { ...span, toMs: last.timeMs } : span;
  });
  // A new endpoint ends an outage only when a proxy sends connections to it.
  const untilRouted = ({ fromMs, toMs }: Span) => {
    const window = { fromMs: Math.max(fromMs, toMs - inFlightMs), toMs: toMs + sampleGapMs };
    const update = routingEvents.find((event) => is(event, 'proxy.added') && covers(window, event.timeMs));
    return { fromMs, toMs: update?.timeMs ?? toMs };
  };
  // Successful traffic disproves that all pods were stopped. Accepted connections count only if the pods are
  // believed dead, because a frozen pod still accepts connections.
  const isRefuted = (span: Span) => {
    const isDead = disturbed.some((cause) => isExit(cause.onset) && covers(cause, span.fromMs));
    const innerSpan = widenSpan(span, -timingErrorMs);
    return [...observations, ...(isDead ? connections : [])].some(
      ({ succeeded, fromMs, toMs }) => succeeded > 0 && covers(innerSpan, fromMs) && covers(innerSpan, toMs),
    );
  };
  const isLongPause = ({ fromMs, toMs }: Span) =>
    toMs - fromMs >= expiryMs &&
    disturbed.some((cause) => cause.onset.untilMs !== undefined && covers(cause, fromMs));
  const hasClient = observations.some(({ method }) => method === 'client');
  return {
    empty: mergeSpans(empty.map(untilRouted)),
    stopped: mergeSpans(
      mergeSpans(stopped)
        .filter((span) => !isRefuted(span))
        .map((span) => (isLongPause(span) && !hasClient ? extendToService(span, connections) : span))
        .map(untilRouted),
    ),
    allDisturbed,
    disturbed,
  };
}

/** A sample with this many times the usual number of connections comes from a queue. */
const backlogFactor = 3;

/**
 * Ends the outage of a Service with steady clients when they are served again. After a pause, the proxies
 * first work through the queued connections, which succeed although their clients have given up.
 */
function extendToService(pause: Span, connections: readonly ConnectionCount[]): Span {
  const successes = connections.filter(({ succeeded }) => succeeded > 0);
  const before = successes.filter((sample) =>
    overlap(sample, { fromMs: pause.fromMs - sampleGapMs, toMs: pause.fromMs }),
  );
  const after = successes.filter(({ fromMs }) => fromMs > pause.toMs - timingErrorMs);
  const [first] = after;
  if (before.length === 0 || first === undefined || first.fromMs > pause.toMs + longestTimeoutMs)
    return pause;
  const usualCount = Math.max(...before.map(({ succeeded }) => succeeded));
  const [backlog] = mergeSpans(
    [
      { fromMs: first.fromMs, toMs: first.fromMs },
      ...after.filter(({ succeeded }) => succeeded > backlogFactor * usualCount),
    ],
    sampleGapMs,
  );
  return { fromMs: pause.fromMs, toMs: Math.max(pause.toMs, backlog?.toMs ?? 0) };
}
