import type { LogResponse } from '@kubelab/history/logs';

/** The number of log lines per time bucket, which the Logs view draws as a bar chart. */
export type LogHistogram = NonNullable<LogResponse['histogram']>;

export const targetBucketCount = 90;
const bucketsMax = 2 * targetBucketCount;

export function histogramEndMs({ fromMs, bucketMs, counts }: LogHistogram): number {
  return fromMs + bucketMs * counts.length;
}

/**
 * Returns a histogram that also counts the given line timestamps. Appends buckets as needed, and doubles the
 * bucket width when there would be more than `bucketsMax`.
 */
export function addToHistogram(histogram: LogHistogram, timesMs: readonly number[]): LogHistogram {
  const { fromMs } = histogram;
  let { bucketMs } = histogram;
  let counts = [...histogram.counts];
  for (const timeMs of timesMs) {
    while (timeMs >= fromMs + bucketMs * bucketsMax) {
      const narrowBuckets = counts;
      counts = Array.from(
        { length: Math.ceil(narrowBuckets.length / 2) },
        (_, bucketIndex) => (narrowBuckets[2 * bucketIndex] ?? 0) + (narrowBuckets[2 * bucketIndex + 1] ?? 0),
      );
      bucketMs *= 2;
    }
    const index = Math.floor((timeMs - fromMs) / bucketMs);
    while (counts.length <= index) counts.push(0);
    if (index >= 0) counts[index] = (counts[index] ?? 0) + 1;
  }
  return { fromMs, bucketMs, counts };
}

/** Returns the period that covers two buckets and all between them. */
export function periodOf({ fromMs, bucketMs }: LogHistogram, bucketIndexes: readonly [number, number]) {
  return {
    sinceMs: Math.floor(fromMs + bucketMs * Math.min(...bucketIndexes)),
    untilMs: Math.ceil(fromMs + bucketMs * (Math.max(...bucketIndexes) + 1)),
  };
}
