import type { Interval } from '@kubelab/history/availability';

/** A period of time. `toMs` is infinite if the period has not ended. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A part of an outage. With `isLowerBound`, its start or its end was not measured. */
export type BoundedSpan = Span & { readonly isLowerBound?: true | undefined };

export const overlap = (a: Span, b: Span): boolean => a.fromMs < b.toMs && b.fromMs < a.toMs;
export const covers = ({ fromMs, toMs }: Span, atMs: number): boolean => fromMs <= atMs && atMs <= toMs;

/** Sorts spans, and joins those that are at most `gapMs` apart. */
export function mergeSpans(spans: readonly Span[], gapMs = 0): Span[] {
  const result: { fromMs: number; toMs: number }[] = [];
  for (const { fromMs, toMs } of spans.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = result.at(-1);
    if (last !== undefined && fromMs <= last.toMs + gapMs) last.toMs = Math.max(last.toMs, toMs);
    else result.push({ fromMs, toMs });
  }
  return result;
}

/** Returns the periods that at least `count` of the lists cover. */
export function intersectSpans(lists: readonly (readonly Span[])[], count = lists.length): Span[] {
  // Each boundary is a time and a change in the number of covering lists: 1 at a start, -1 at an end.
  const boundaries = lists
    .flatMap((list) => mergeSpans(list))
    .flatMap(({ fromMs, toMs }) => [[fromMs, 1] as const, [toMs, -1] as const])
    .sort((a, b) => a[0] - b[0] || a[1] - b[1]);
  const result: Span[] = [];
  let [overlapCount, fromMs] = [0, 0];
  for (const [atMs, change] of boundaries) {
    if (change < 0 && overlapCount === count) result.push({ fromMs, toMs: atMs });
    overlapCount += change;
    if (change > 0 && overlapCount === count) fromMs = atMs;
  }
  return result.filter((span) => span.toMs > span.fromMs);
}

export function totalDurationMs(spans: readonly Span[], nowMs: number): number {
  return spans.reduce((sum, { fromMs, toMs }) => sum + Math.max(0, Math.min(toMs, nowMs) - fromMs), 0);
}

export function intervalOf({ fromMs, toMs }: Span): Interval {
  return Number.isFinite(toMs) ? { fromMs, toMs } : { fromMs };
}

export const forever = Number.POSITIVE_INFINITY;

export const spanOf = ({ fromMs, toMs = forever }: Interval): Span => ({ fromMs, toMs });

export function widenSpan({ fromMs, toMs }: Span, beforeMs: number, afterMs = beforeMs): Span {
  return { fromMs: fromMs - beforeMs, toMs: toMs + afterMs };
}

/** Returns the parts of the spans that lie within the period. */
export function clipSpans<Part extends Span>(spans: readonly Part[], period: Span): Part[] {
  return spans
    .filter((span) => overlap(span, period))
    .map((span) => ({
      ...span,
      fromMs: Math.max(span.fromMs, period.fromMs),
      toMs: Math.min(span.toMs, period.toMs),
    }));
}

/** Returns the parts of the spans that no hole covers. */
export function subtractSpans(spans: readonly Span[], holes: readonly Span[]): Span[] {
  const sortedHoles = mergeSpans(holes);
  const gaps = [...sortedHoles, { fromMs: forever }].map(({ fromMs }, index) => ({
    fromMs: sortedHoles[index - 1]?.toMs ?? 0,
    toMs: fromMs,
  }));
  return intersectSpans([spans, gaps.filter(({ fromMs, toMs }) => fromMs < toMs)]);
}
