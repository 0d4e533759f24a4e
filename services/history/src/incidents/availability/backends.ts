import type { ServiceAvailability } from '@kubelab/history/availability';
import type { ClusterModel } from '../model/cluster-model.js';
import { is, isExit } from '../model/events.js';
import { type Disturbance, downtimeOf, type Failure } from '../model/failures.js';
import { isComponentKind } from '../model/names.js';
import {
  clipSpans,
  covers,
  forever,
  intersectSpans,
  mergeSpans,
  type Span,
  widenSpan,
} from '../model/spans.js';
import { timingErrorMs } from '../model/tolerances.js';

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
  return !isTargeted && !is(onset, 'component.failed') && !model.briefPauses.has(onset);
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

export function backendHealthOf(
  { endpoints, connections, observations = [], backends = [] }: ServiceAvailability,
  disturbances: readonly PodDisturbance[],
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
  const empty = endpoints.flatMap(({ timeMs, ready, isDeleted }, index) =>
    ready > 0 || isDeleted ? [] : { fromMs: timeMs, toMs: endpoints[index + 1]?.timeMs ?? forever },
  );
  // Successful traffic disproves that all pods were stopped. Accepted connections count only if the pods are
  // believed dead, because a frozen pod still accepts connections.
  const isRefuted = (span: Span) => {
    const isDead = disturbed.some((cause) => isExit(cause.onset) && covers(cause, span.fromMs));
    const innerSpan = widenSpan(span, -timingErrorMs);
    return [...observations, ...(isDead ? connections : [])].some(
      ({ succeeded, fromMs, toMs }) => succeeded > 0 && covers(innerSpan, fromMs) && covers(innerSpan, toMs),
    );
  };
  return {
    empty: mergeSpans(empty),
    stopped: mergeSpans(stopped).filter((span) => !isRefuted(span)),
    allDisturbed,
    disturbed,
  };
}
