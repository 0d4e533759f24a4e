import type { LogLine } from '@kubelab/history/logs';
import type { Block } from '../storage/block.js';
import { jsonBytesMax, type LinesHead, lineAt, type Origin, timeAt } from './lines.js';
import type { BlockMatches } from './scanner.js';

/**
 * The sort key of a log line: its timestamp, the arrival order of its stored block, and its byte offset in
 * that block. As a boundary between two pages, a key belongs to the newer page.
 */
export interface LineKey {
  readonly timeMs: number;
  readonly order: number;
  readonly start: number;
}

export interface PageLimits {
  readonly linesMax: number;
  /** Without this limit, the page finds only its boundary, and decodes no lines. */
  readonly bytesMax?: number;
}

interface Candidate extends LineKey {
  /** Set until the line is decoded. It keeps the block's whole segment in memory. */
  encoded: { readonly origin: Origin; readonly body: Buffer } | undefined;
  line: LogLine | undefined;
  bytes: number;
}

/**
 * Collects one page of the oldest or the newest log lines from blocks that are added in any order. It holds
 * at most one page of decoded lines, and the blocks that were added since the last `settle()`.
 */
export class LinePage {
  readonly takes: 'oldest' | 'newest';
  readonly #limits: PageLimits;
  /** The page has the lines with `#from <= key < #to`. One of them moves inwards as the page fills. */
  #from: LineKey | undefined;
  #to: LineKey | undefined;
  #candidates: Candidate[] = [];

  /** `boundary` is where the previous page ended. */
  constructor(takes: LinePage['takes'], limits: PageLimits, boundary: LineKey | undefined) {
    this.takes = takes;
    this.#limits = limits;
    if (takes === 'oldest') this.#from = boundary;
    else this.#to = boundary;
  }

  /** Where the next page begins. Undefined if no line is left for it. */
  get boundary(): LineKey | undefined {
    return this.takes === 'oldest' ? this.#to : this.#from;
  }

  /** The lines as of the last `settle()`, oldest first. */
  get lines(): LogLine[] {
    const lines = this.#candidates.map(({ line }) => line).filter((line) => line !== undefined);
    return this.takes === 'oldest' ? lines : lines.reverse();
  }

  /** Whether lines of this period may change the result. */
  mayInclude({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): boolean {
    return toMs >= (this.#from?.timeMs ?? 0) && fromMs <= (this.#to?.timeMs ?? fromMs);
  }

  add({ head: { order }, body }: Block<LinesHead>, { origin, lineStarts }: BlockMatches): void {
    const encoded = this.#limits.bytesMax === undefined ? undefined : { origin, body };
    for (const start of this.takes === 'oldest' ? lineStarts : lineStarts.toReversed()) {
      const candidate = { timeMs: timeAt(body, start), order, start, encoded, line: undefined, bytes: 0 };
      if (this.#from !== undefined && compareKeys(candidate, this.#from) < 0) continue;
      if (this.#to !== undefined && compareKeys(candidate, this.#to) >= 0) continue;
      if (this.#candidates.push(candidate) > 2 * this.#limits.linesMax) this.#sortAndTrim();
    }
  }

  /** Drops the lines that exceed the limits, decodes the others, and releases their blocks. */
  settle(): void {
    this.#sortAndTrim();
    const { bytesMax = Number.POSITIVE_INFINITY } = this.#limits;
    let bytes = 0;
    const excessIndex = this.#candidates.findIndex((candidate) => {
      if (candidate.encoded !== undefined) {
        candidate.line = lineAt(candidate.encoded.origin, candidate.encoded.body, candidate.start);
        candidate.bytes = jsonBytesMax(candidate.line);
        candidate.encoded = undefined;
      }
      bytes += candidate.bytes;
      return bytes > bytesMax;
    });
    if (excessIndex >= 0) this.#cutAt(excessIndex);
  }

  /** Ends a settled page of the oldest lines before `timeMs`, unless that would leave it empty. */
  tryEndBefore(timeMs: number): boolean {
    if (!this.#candidates.some((candidate) => candidate.timeMs < timeMs)) return false;
    this.#candidates = this.#candidates.filter((candidate) => candidate.timeMs < timeMs);
    if (this.#to === undefined || timeMs <= this.#to.timeMs) this.#to = { timeMs, order: 0, start: 0 };
    return true;
  }

  #sortAndTrim(): void {
    this.#candidates.sort(this.takes === 'oldest' ? compareKeys : (a, b) => compareKeys(b, a));
    this.#cutAt(this.#limits.linesMax);
  }

  #cutAt(index: number): void {
    const firstExcluded = this.#candidates[index];
    if (firstExcluded === undefined) return;
    const { timeMs, order, start } = firstExcluded;
    if (this.takes === 'oldest') this.#to = { timeMs, order, start };
    else this.#from = { timeMs, order, start: start + 1 };
    this.#candidates.length = index;
  }
}

function compareKeys(a: LineKey, b: LineKey): number {
  return a.timeMs - b.timeMs || a.order - b.order || a.start - b.start;
}
