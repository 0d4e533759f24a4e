import type { LogFilter, LogQuery, LogResponse } from '@kubelab/history/logs';
import { linesMax } from '../../objects/model/log-lines.js';
import { addToHistogram, type LogHistogram, targetBucketCount } from './histogram.js';
import { LogRows } from './rows.js';

const linesPerPage = 1_000;
/** Without `sinceMs`, the histogram goes back this far, or to the first line of the view. */
const defaultHistogramSpanMs = 3_600_000;

/**
 * Pages through the log lines that match a filter, using the history service. Its methods reject with the
 * errors of `queryLogs`.
 */
export class LogReader {
  readonly #queryLogs: (query: LogQuery) => Promise<LogResponse>;
  readonly #filter: LogFilter;
  #followCursor = '';
  #countedUntilMs = 0;
  /** Undefined until the first response. */
  logRows: LogRows | undefined;
  histogram: LogHistogram | undefined;

  constructor(queryLogs: (query: LogQuery) => Promise<LogResponse>, filter: LogFilter) {
    this.#queryLogs = (query) => queryLogs({ ...filter, ...query });
    this.#filter = filter;
  }

  async readFirst(): Promise<void> {
    const response = await this.#queryLogs({ limit: linesPerPage });
    this.logRows = new LogRows(linesMax, response);
    this.#followCursor = response.position;
  }

  /** Loads the histogram. This scans the whole time range, so call it only once, after `readFirst`. */
  async readHistogram(nowMs: number): Promise<void> {
    const { sinceMs, untilMs = nowMs } = this.#filter;
    const countSince = async (fromMs: number) => {
      // The period is long enough to give each bucket at least 1 ms.
      const period = {
        sinceMs: Math.max(0, Math.floor(Math.min(fromMs, untilMs - targetBucketCount))),
        untilMs,
      };
      return (await this.#queryLogs({ ...period, limit: 1, buckets: targetBucketCount })).histogram;
    };
    const firstLineAtMs = this.logRows?.firstLineMs ?? untilMs - defaultHistogramSpanMs;
    const isStartEstimated = sinceMs === undefined && this.logRows?.hasOlder === true;
    let histogram = await countSince(
      sinceMs ??
        (isStartEstimated ? Math.min(firstLineAtMs, untilMs - defaultHistogramSpanMs) : firstLineAtMs),
    );
    // If the estimated start leaves more than a third of the buckets empty, query again from the first
    // non-empty bucket.
    const leadingEmptyBuckets = histogram?.counts.findIndex((count) => count > 0) ?? 0;
    if (isStartEstimated && histogram !== undefined && leadingEmptyBuckets > targetBucketCount / 3)
      histogram = await countSince(histogram.fromMs + leadingEmptyBuckets * histogram.bucketMs);
    this.histogram = histogram;
    this.#countedUntilMs = untilMs;
  }

  /** Returns whether there are new rows. */
  async readNewer(): Promise<boolean> {
    const response = await this.#queryLogs({ after: this.#followCursor, limit: linesMax });
    this.#followCursor = response.position;
    const timesMs = response.lines
      .map(({ timeMs }) => timeMs)
      .filter((timeMs) => timeMs > this.#countedUntilMs);
    if (this.histogram !== undefined && timesMs.length > 0)
      this.histogram = addToHistogram(this.histogram, timesMs);
    return this.logRows?.addNewer(response) ?? false;
  }

  async readOlder(): Promise<void> {
    const before = this.logRows?.olderCursor;
    if (before === undefined) return;
    const response = await this.#queryLogs({ before, limit: linesPerPage });
    // Discard the page if new lines evicted the oldest rows during the request, because it would no longer be
    // adjacent to them.
    if (this.logRows?.olderCursor === before) this.logRows.addOlder(response);
  }
}
