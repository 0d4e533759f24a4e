// Combines overlapping observations of a target, such as the API or a Service, into one timeline of `up`,
// `down` and `not-observed` periods.

import type { EvidenceSource, StateInterval, Timeline } from '@kubelab/history/availability';
import {
  clipSpans,
  forever,
  intervalOf,
  mergeSpans,
  type Span,
  spanOf,
  subtractSpans,
} from '../model/spans.js';

/** The periods in which one measurement method found a target to be up, or down. */
export interface StateObservation {
  readonly state: 'up' | 'down';
  readonly method: EvidenceSource;
  readonly spans: readonly Span[];
}

export type StateSpan = Span & Omit<StateInterval, keyof Span>;

/** The internal form of a `Timeline`, in which an ongoing span has an infinite `toMs`. */
export interface TargetStates extends Omit<Timeline, 'intervals'> {
  readonly spans: readonly StateSpan[];
}

export const notObserved = { state: 'not-observed', evidence: [] } as const;

/**
 * Returns the states for all times. Any failure means `down`, and no observation at all means `not-observed`.
 */
export function statesFrom(observations: readonly StateObservation[]): StateSpan[] {
  const boundaries = observations
    .flatMap((observation) =>
      // A single connection has no duration, so it is extended to 1 ms to appear in the timeline.
      mergeSpans(
        observation.spans.map(({ fromMs, toMs }) => ({ fromMs, toMs: Math.max(toMs, fromMs + 1) })),
      ).flatMap((span) => [
        { observation, atMs: span.fromMs, isStart: true },
        { observation, atMs: span.toMs, isStart: false },
      ]),
    )
    .sort((a, b) => a.atMs - b.atMs);
  const activeObservations = new Set<StateObservation>();
  const spans: StateSpan[] = [];
  let fromMs = 0;
  for (const { observation, atMs, isStart } of boundaries) {
    if (atMs > fromMs) spans.push({ fromMs, toMs: atMs, ...verdictOf([...activeObservations]) });
    fromMs = Math.max(fromMs, atMs);
    if (isStart) activeObservations.add(observation);
    else activeObservations.delete(observation);
  }
  return mergeAdjacent(fromMs === forever ? spans : [...spans, { fromMs, toMs: forever, ...notObserved }]);
}

function verdictOf(observations: readonly StateObservation[]): Omit<StateSpan, keyof Span> {
  const methodsFor = (wantedState: StateObservation['state']) =>
    observations.filter(({ state }) => state === wantedState).map(({ method }) => method);
  const down = methodsFor('down');
  const up = methodsFor('up');
  if (down.length === 0) return up.length === 0 ? notObserved : { state: 'up', evidence: up };
  // An outage is partial if successes were observed too. A working TCP connection is not a success if the
  // client's operations on it fail.
  const isPartial = down.includes('client') ? up.includes('client') : up.length > 0;
  return { state: 'down', evidence: down, ...(isPartial && { isPartial }) };
}

export function mergeAdjacent(spans: readonly StateSpan[]): StateSpan[] {
  const result: StateSpan[] = [];
  for (const span of spans) {
    const last = result.at(-1);
    const previous =
      last?.state === span.state && last.isPartial === span.isPartial ? result.pop() : undefined;
    const evidence = [...new Set([...(previous?.evidence ?? []), ...span.evidence])].sort();
    result.push({ ...span, fromMs: (previous ?? span).fromMs, evidence });
  }
  return result;
}

export const hasBeenDown = (states: TargetStates): boolean => spansWithState(states, 'down').length > 0;

export function spansWithState({ spans }: TargetStates, wantedState: StateSpan['state']): StateSpan[] {
  return spans.filter(({ state }) => state === wantedState);
}

export function clipStates(states: TargetStates, period: Span): TargetStates {
  return { ...states, spans: clipSpans(states.spans, period) };
}

/** Marks periods with failed requests as partial outages, and extends the timeline to the last of them. */
export function withFailedRequests(
  timeline: Timeline,
  failing: readonly Span[],
  intervalsMax: number,
): Timeline {
  const known = timeline.intervals.map((interval) => ({ ...interval, ...spanOf(interval) }));
  const period = {
    fromMs: known[0]?.fromMs ?? forever,
    toMs: Math.max(0, ...[...known, ...failing].map(({ toMs }) => toMs)),
  };
  const added = subtractSpans(
    clipSpans(failing, period),
    known.filter(({ state }) => state === 'down'),
  );
  const extension = { fromMs: known.at(-1)?.toMs ?? forever, toMs: period.toMs, ...notObserved };
  const spans: StateSpan[] = [
    ...[...known, extension].flatMap((span) =>
      subtractSpans([span], added).map((part) => ({ ...span, ...part })),
    ),
    ...added.map((span): StateSpan => ({ ...span, state: 'down', evidence: ['requests'], isPartial: true })),
  ];
  return toTimeline(
    { target: timeline.target, spans: spans.sort((a, b) => a.fromMs - b.fromMs) },
    intervalsMax,
  );
}

/**
 * Returns at most `spansMax` spans. If there are more, `up` spans become `not-observed`. If that is not
 * enough, the last outages are merged into one.
 */
export function limitStates(spans: readonly StateSpan[], spansMax: number): readonly StateSpan[] {
  if (spans.length <= spansMax) return spans;
  const reduced = mergeAdjacent(
    spans.map((span) => (span.state === 'up' ? { ...span, ...notObserved } : span)),
  );
  const markOverflowAsDown = (span: StateSpan, index: number): StateSpan =>
    index < spansMax - 2 || index === reduced.length - 1 ? span : { ...span, state: 'down', isPartial: true };
  return reduced.length > spansMax ? mergeAdjacent(reduced.map(markOverflowAsDown)) : reduced;
}

export function toTimeline({ spans, ...target }: TargetStates, intervalsMax: number): Timeline {
  const toInterval = ({ fromMs, toMs, ...state }: StateSpan) => ({
    ...intervalOf({ fromMs, toMs }),
    ...state,
  });
  return { ...target, intervals: limitStates(spans, intervalsMax).map(toInterval) };
}
