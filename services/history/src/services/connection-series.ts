import type { ConnectionCount } from '@kubelab/history/availability';
import type { Batch, LaneSink } from '../recorder.js';
import { type Cursor, parseLines } from '../storage/block.js';
import type { SegmentLog } from '../storage/segment-log.js';

/** The maximum number of records in memory. Older records are read from the disk. */
const recentRecordsMax = 10_000;
/** The maximum number of records in a response. The oldest are left out. */
const resultsMax = 40_000;

/**
 * The numbers of successful and failed connections to a Service in one period, as reported in a component's
 * journal.
 */
export interface ConnectionRecord extends ConnectionCount {
  readonly service: string;
}

/** Stores the connection counts that kube-proxies and the load balancer report. */
export class ConnectionSeries implements LaneSink {
  readonly #log: SegmentLog;
  readonly #onRecord: (record: ConnectionRecord) => void;
  readonly #recentRecords: ConnectionRecord[] = [];
  /** `#recentRecords` has all counts that end after this time. */
  #recentAfterMs: number;

  constructor(log: SegmentLog, onRecord: (record: ConnectionRecord) => void) {
    this.#log = log;
    this.#onRecord = onRecord;
    this.#recentAfterMs = Math.max(Number.NEGATIVE_INFINITY, ...log.segments().map(({ toMs }) => toMs));
  }

  cursor(source: string): Cursor | undefined {
    return this.#log.cursor(source);
  }

  async append(head: Batch['head'], body: Uint8Array): Promise<void> {
    const records = parseLines<ConnectionRecord>(body);
    await this.#log.append({ ...head, fromMs: Math.min(...records.map(({ fromMs }) => fromMs)) }, body);
    this.#recentRecords.push(...records);
    if (this.#recentRecords.length > recentRecordsMax)
      for (const { toMs } of this.#recentRecords.splice(0, recentRecordsMax / 2))
        this.#recentAfterMs = Math.max(this.#recentAfterMs, toMs);
    for (const record of records) this.#onRecord(record);
  }

  /** Returns the counts of a period, sorted by `fromMs`. */
  async recordsIn(period: {
    readonly sinceMs: number;
    readonly untilMs: number;
  }): Promise<ConnectionRecord[]> {
    const isInMemory = period.sinceMs > this.#recentAfterMs;
    const records = isInMemory ? this.#recentRecords : [];
    if (!isInMemory)
      for await (const { body } of this.#log.blocks({ ...period, newestFirst: true }))
        if (records.push(...parseLines<ConnectionRecord>(body)) >= resultsMax) break;
    return records
      .filter(({ fromMs, toMs }) => toMs >= period.sinceMs && fromMs <= period.untilMs)
      .sort((a, b) => a.fromMs - b.fromMs);
  }
}
