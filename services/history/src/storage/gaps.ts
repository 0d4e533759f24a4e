import type { Gap } from '@kubelab/history/status';
import type { Counter, Metrics } from '@kubelab/telemetry';
import { parseLines } from './block.js';
import type { DataFolder } from './data-folder.js';
import type { Period, SegmentLog } from './segment-log.js';

/** The fraction of the data folder's size limit that the log of gaps may use. */
const diskShare = 0.001;
const resultsMax = 200;

/**
 * Stores the gaps in the history: when and how many records a component dropped before they could be stored.
 */
export class Gaps {
  readonly #log: SegmentLog;
  readonly #droppedCounter: Counter;

  private constructor(log: SegmentLog, metrics: Metrics) {
    this.#log = log;
    const help = 'Number of records that components dropped before the records could be stored.';
    this.#droppedCounter = metrics.counter('kubelab_history_dropped_records_total', help, ['lane']);
  }

  static async open(folder: DataFolder, metrics: Metrics): Promise<Gaps> {
    return new Gaps(await folder.openLog('gaps', diskShare), metrics);
  }

  /**
   * Stores a gap, and counts its records by lane (record type, such as logs). Rejects with DiskError if the
   * write fails.
   */
  async add(gap: Gap): Promise<void> {
    await this.#log.append({ fromMs: gap.timeMs, toMs: gap.timeMs }, Buffer.from(JSON.stringify(gap)));
    this.#droppedCounter.add({ lane: gap.lane }, gap.count);
  }

  /** Returns the latest matching gaps of the period, oldest first. */
  async find(period: Period = {}, matches: (gap: Gap) => boolean = () => true): Promise<Gap[]> {
    const gaps: Gap[] = [];
    for await (const { body } of this.#log.blocks({ ...period, newestFirst: true })) {
      gaps.push(...parseLines<Gap>(body).filter(matches));
      if (gaps.length >= resultsMax) break;
    }
    return gaps.reverse();
  }
}
