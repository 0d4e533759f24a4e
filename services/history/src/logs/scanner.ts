import { newline, timeAt } from '@kubelab/history/log-lines';
import type { Block } from '../storage/block.js';
import type { LinesHead, Origin } from './lines.js';
import type { Selection } from './selection.js';
import type { TimeSlicer } from './time-slicer.js';

/**
 * An origin is the container or component that wrote a block of lines. The origin cache is cleared when its
 * keys have this many characters in total.
 */
const originCacheLengthMax = 2 ** 20;

export interface BlockMatches {
  readonly origin: Origin;
  /** The byte offsets of the matching lines in the block's body, in order. */
  readonly lineStarts: readonly number[];
}

/** Finds the log lines in stored blocks that match a query and that the user may read. */
export class Scanner {
  readonly selection: Selection;
  readonly #slicer: TimeSlicer;
  /**
   * Parsed origins (containers or components), keyed by their JSON. Null if the query does not select the
   * origin, or the user may not read its logs.
   */
  readonly #originCache = new Map<string, Origin | null>();
  #originCacheLength = 0;

  constructor(selection: Selection, slicer: TimeSlicer) {
    this.selection = selection;
    this.#slicer = slicer;
  }

  /** Returns undefined if the block has no matching lines at or after the offset `from`. */
  async findMatches({ head, body }: Block<LinesHead>, from = 0): Promise<BlockMatches | undefined> {
    if (this.#slicer.shouldPause) await this.#slicer.pause();
    const { sinceMs, untilMs, matcher } = this.selection;
    if (head.toMs < sinceMs || head.fromMs > untilMs) return undefined;
    const firstLineStart = body.indexOf(newline) + 1;
    const originJson = body.toString('utf8', 0, firstLineStart);
    // Lines that the user may not read are not searched at all. Otherwise the duration of a search would
    // reveal their content.
    const origin = this.#originCache.has(originJson)
      ? this.#originCache.get(originJson)
      : await this.#checkOrigin(originJson);
    if (!origin) return undefined;
    let lineStarts = await matcher(body, Math.max(from, firstLineStart), this.#slicer);
    if (head.fromMs < sinceMs || head.toMs > untilMs)
      lineStarts = lineStarts.filter(
        (start) => timeAt(body, start) >= sinceMs && timeAt(body, start) <= untilMs,
      );
    return lineStarts.length === 0 ? undefined : { origin, lineStarts };
  }

  async #checkOrigin(originJson: string): Promise<Origin | null> {
    const origin: Origin = JSON.parse(originJson);
    const visibleOrigin =
      this.selection.selects(origin) && (await this.selection.mayRead(origin)) ? origin : null;
    if (this.#originCacheLength > originCacheLengthMax) {
      this.#originCache.clear();
      this.#originCacheLength = 0;
    }
    this.#originCache.set(originJson, visibleOrigin);
    this.#originCacheLength += originJson.length;
    return visibleOrigin;
  }
}
