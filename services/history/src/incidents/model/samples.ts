import type { ConnectionCount } from '@kubelab/history/availability';
import { forever, mergeSpans, type Span } from './spans.js';
import { sampleGapMs } from './tolerances.js';

export function failedPeriod(sample: ConnectionCount): Span {
  return { fromMs: sample.failedFromMs ?? sample.fromMs, toMs: sample.failedToMs ?? sample.toMs };
}

/** Joins neighbouring samples into runs. A run stays open as long as its next sample may still arrive. */
export function runsOf(samples: readonly Span[], nowMs: number): Span[] {
  return mergeSpans(samples, sampleGapMs).map((run) =>
    nowMs - run.toMs < sampleGapMs ? { ...run, toMs: forever } : run,
  );
}
