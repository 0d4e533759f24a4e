import type { ConnectionCount } from '@kubelab/history/availability';
import { forever, mergeSpans, type Span } from './spans.js';
import { sampleGapMs } from './tolerances.js';

/** Returns the part of a connection sample's period in which connections failed. */
export function failedPeriod(sample: ConnectionCount): Span {
  return { fromMs: sample.failedFromMs ?? sample.fromMs, toMs: sample.failedToMs ?? sample.toMs };
}

/**
 * Merges closely spaced samples into continuous periods. A period is open-ended if it is so recent that
 * another sample may still extend it.
 */
export function mergeSamples(samples: readonly Span[], nowMs: number): Span[] {
  return mergeSpans(samples, sampleGapMs).map((period) =>
    nowMs - period.toMs < sampleGapMs ? { ...period, toMs: forever } : period,
  );
}
