import type { SpanRecord } from '@kubelab/telemetry';

/**
 * A trace's first burst of spans ends at a pause that is longer than both this value and the trace so far.
 */
const pauseMsMin = 30_000;
const ticksMax = 4;
const tickIntervalsMs = [
  ...[1, 10, 100].flatMap((unit) => [unit, 2 * unit, 5 * unit]),
  ...[1_000, 60_000].flatMap((unit) => [1, 2, 5, 10, 15, 30].map((count) => count * unit)),
  ...[1, 2, 6, 12, 24].map((hours) => hours * 3_600_000),
];

/**
 * Returns the end of the spans that directly follow a request, which is where the trace's time axis ends. An
 * object keeps its trace ID, so a pod that is replaced minutes later adds spans to the trace of its rollout.
 */
export function endOfFirstBurst(spans: readonly Pick<SpanRecord, 'startMs' | 'endMs'>[]): number {
  const sortedSpans = spans.toSorted((a, b) => a.startMs - b.startMs);
  const startMs = sortedSpans[0]?.startMs ?? 0;
  let endMs = startMs;
  for (const span of sortedSpans) {
    if (span.startMs - endMs > Math.max(pauseMsMin, endMs - startMs)) break;
    endMs = Math.max(endMs, span.endMs);
  }
  return endMs;
}

/** Returns labelled axis ticks at round intervals from 0 to `lengthMs`. */
export function computeTicks(lengthMs: number): { readonly atMs: number; readonly text: string }[] {
  const stepMs = tickIntervalsMs.find((step) => lengthMs / step < ticksMax) ?? lengthMs;
  const units = [
    { name: 'h', ms: 3_600_000 },
    { name: 'min', ms: 60_000 },
    { name: 's', ms: 1_000 },
  ];
  const unit = units.find(({ ms }) => stepMs % ms === 0) ?? { name: 'ms', ms: 1 };
  return Array.from({ length: Math.floor(lengthMs / stepMs) + 1 }, (_, index) => ({
    atMs: index * stepMs,
    text: index === 0 ? '0' : `${(index * stepMs) / unit.ms} ${unit.name}`,
  }));
}
