import { type LinesMessage, type LogCursor, linePrefix } from '@kubelab/history/container-logs';
import type { Clock } from '@kubelab/world';
import type { Batch, LaneSink } from '../recorder.js';
import type { BlockHead } from '../storage/block.js';
import type { DataFolder } from '../storage/data-folder.js';
import type { SegmentLog } from '../storage/segment-log.js';
import { LogBudgets } from './budgets.js';
import type { LinesHead, Origin } from './lines.js';

/** The fraction of the history's disk budget that component logs may use. */
const componentsShare = 0.07;
/**
 * Pod logs are split by log rate into parts with separate disk budgets, so that a noisy pod cannot evict the
 * logs of quiet pods. Lines go to the first part whose rate limit the pod stays within.
 */
const podParts = [
  { name: 'logs-quiet', share: 0.15, bytesPerSecond: 1024 },
  { name: 'logs-busy', share: 0.1, bytesPerSecond: 32 * 1024 },
  { name: 'logs-floods', share: 0.1, bytesPerSecond: undefined },
];
/** A pod may write this fraction of a part's size at once. */
const burstShare = 1 / 256;
/** The approximate size of a block header, which counts toward a pod's log rate. */
const headBytes = 160;
/** The fields with which the logger begins each line. */
const loggerPrefixPattern = /^\{"level":"\w+","time":"([^"]+)"/;

export interface LogPart {
  /** The source of the stored logs. */
  readonly sourceType: 'components' | 'pods';
  readonly log: SegmentLog<LinesHead>;
}

/**
 * A position in a `LogPart`: `block` is a block's byte offset in the segment, `line` a byte offset in its
 * body.
 */
export interface LogOffset {
  readonly segment: number;
  readonly block: number;
  readonly line: number;
}

/**
 * Stores the log lines of components and containers in the data directory. A failed append rejects with
 * DiskError.
 */
export class LogStore {
  readonly parts: readonly LogPart[];
  /** Receives the log lines from the components' journals. */
  readonly componentSink: LaneSink;
  readonly #clock: Clock;
  readonly #podLogs: readonly SegmentLog<LinesHead>[];
  readonly #budgets: LogBudgets;
  #lastBlockOrder = 0;
  #appendListener: () => void = () => {};

  private constructor(clock: Clock, componentLog: SegmentLog<LinesHead>, podLogs: SegmentLog<LinesHead>[]) {
    this.#clock = clock;
    this.#podLogs = podLogs;
    this.parts = [
      { sourceType: 'components', log: componentLog },
      ...podLogs.map((log) => ({ sourceType: 'pods', log }) as const),
    ];
    this.componentSink = {
      cursor: (source) => componentLog.cursor(source),
      append: (head, body) => this.#appendComponentLines(componentLog, { head, body }),
    };
    this.#budgets = new LogBudgets(
      podLogs.flatMap((log, index) => {
        const bytesPerSecond = podParts[index]?.bytesPerSecond;
        const burstBytes = log.status().bytesMax * burstShare;
        return bytesPerSecond === undefined ? [] : [{ bytesPerSecond, burstBytes }];
      }),
    );
  }

  static async open(folder: DataFolder, clock: Clock): Promise<LogStore> {
    const componentLog = await folder.openLog<LinesHead>('logs-components', componentsShare);
    const podLogs: SegmentLog<LinesHead>[] = [];
    for (const { name, share } of podParts) podLogs.push(await folder.openLog(name, share));
    return new LogStore(clock, componentLog, podLogs);
  }

  /** Calls `listener` whenever a block of lines has been stored. Supports one listener. */
  onAppend(listener: () => void): void {
    this.#appendListener = listener;
  }

  /** Returns the offset after the last block of each part. */
  endOffsets(): LogOffset[] {
    return this.parts.map(({ log }) => {
      const { number, bytes } = log.end();
      return { segment: number, block: bytes, line: 0 };
    });
  }

  /** Returns how far a container's log has been stored. */
  cursor(id: string): LogCursor | undefined {
    const cursors = this.#podLogs.flatMap((log) => log.cursor(id) ?? []);
    const [latest] = cursors.sort((a, b) => b.last - a.last);
    return latest === undefined ? undefined : { position: String(latest.run), number: latest.last };
  }

  async appendContainerLines(node: string, message: LinesMessage, lines: Uint8Array): Promise<void> {
    const { id, origin, fromMs, toMs } = message;
    const body = encodeBlockBody({ node, ...origin }, lines);
    const log = this.#podLogs[this.#budgets.charge(`${node}/${origin.uid}`, headBytes + body.length, toMs)];
    if (log === undefined) throw new Error('the last part has no allowance');
    // The log's generic cursor fields `run` and `last` hold the kubelet's file position and sequence number.
    const cursor = { source: id, run: message.cursor.position, last: message.cursor.number };
    await this.#append(log, { fromMs, toMs, cursor }, body);
  }

  async #appendComponentLines(log: SegmentLog<LinesHead>, { head, body }: Batch): Promise<void> {
    let { fromMs, toMs } = head;
    let lines = '';
    for (const text of new TextDecoder().decode(body).split('\n')) {
      if (text === '') continue;
      const [, time = ''] = loggerPrefixPattern.exec(text) ?? [];
      const timeMs = Date.parse(time) || head.toMs;
      fromMs = Math.min(fromMs, timeMs);
      toMs = Math.max(toMs, timeMs);
      lines += `${linePrefix(timeMs, '-')}${text}\n`;
    }
    const { cursor } = head;
    const origin = { component: cursor.source };
    await this.#append(log, { fromMs, toMs, cursor }, encodeBlockBody(origin, Buffer.from(lines)));
  }

  async #append(log: SegmentLog<LinesHead>, head: BlockHead, body: Uint8Array): Promise<void> {
    // The number is based on the clock, so that it keeps increasing across restarts.
    this.#lastBlockOrder = Math.max(this.#lastBlockOrder + 1, Math.floor(this.#clock.nowMs()) * 1000);
    await log.append({ order: this.#lastBlockOrder, ...head }, body);
    this.#appendListener();
  }
}

function encodeBlockBody(origin: Origin, lines: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify(origin)}\n`), lines]);
}
