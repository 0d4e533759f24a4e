import { lineAt, newline, timeAt } from '@kubelab/history/log-lines';
import type { LogLine, LogSource, PackedLines } from '@kubelab/history/logs';
import type { Block } from '../storage/block.js';
import { jsonBytes, type LinesHead, type Origin } from './lines.js';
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
  readonly bytesMax: number;
}

interface Candidate extends LineKey {
  readonly origin: Origin;
  /** The line begins at `offset` in `bytes`, which is first its block and later the page's own copy. */
  bytes: Buffer;
  offset: number;
  length: number;
}

/** An upper bound of a source's size in a response, because Kubernetes limits the lengths of names. */
const sourceBytesMax = 720;

/**
 * Collects one page of the oldest or the newest log lines from blocks that are added in any order. It holds
 * at most one page of lines, and the blocks that were added since the last `settle()`.
 */
export class LinePage {
  readonly takes: 'oldest' | 'newest';
  readonly #limits: PageLimits;
  /** The page has the lines with `#from <= key < #to`. One of them moves inwards as the page fills. */
  #from: LineKey | undefined;
  #to: LineKey | undefined;
  #candidates: Candidate[] = [];
  /** The candidates' lines as of the last `settle()`, in their stored form. */
  #bytes = Buffer.alloc(0);
  #isSettled = true;

  /** `boundary` is where the previous page ended. */
  constructor(takes: LinePage['takes'], limits: PageLimits, boundary: LineKey | undefined) {
    this.takes = takes;
    this.#limits = limits;
    if (takes === 'oldest') this.#from = boundary;
    else this.#to = boundary;
  }

  /** The start of the next page. Undefined if no line is left for it. */
  get boundary(): LineKey | undefined {
    return this.takes === 'oldest' ? this.#to : this.#from;
  }

  get lineCount(): number {
    return this.#candidates.length;
  }

  /** Whether lines of this period may change the result. */
  mayInclude({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): boolean {
    return toMs >= (this.#from?.timeMs ?? 0) && fromMs <= (this.#to?.timeMs ?? fromMs);
  }

  add({ head: { order }, body }: Block<LinesHead>, { origin, lineStarts }: BlockMatches): void {
    for (const start of this.takes === 'oldest' ? lineStarts : lineStarts.toReversed()) {
      const candidate = {
        timeMs: timeAt(body, start),
        order,
        start,
        origin,
        bytes: body,
        offset: start,
        length: 0,
      };
      if (this.#from !== undefined && compareKeys(candidate, this.#from) < 0) continue;
      if (this.#to !== undefined && compareKeys(candidate, this.#to) >= 0) continue;
      this.#isSettled = false;
      if (this.#candidates.push(candidate) > 2 * this.#limits.linesMax) this.#sortAndTrim();
    }
  }

  /** Drops the lines that exceed the limits. Copies the others, because a block keeps its whole segment. */
  settle(): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#sortAndTrim();
    const origins = new Set<Origin>();
    this.#cutAtSize((candidate) => {
      candidate.length ||= candidate.bytes.indexOf(newline, candidate.offset) + 1 - candidate.offset;
      const isNewOrigin = origins.size < origins.add(candidate.origin).size;
      return candidate.length + (isNewOrigin ? sourceBytesMax : 0);
    });
    this.#bytes = Buffer.allocUnsafe(this.#candidates.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const candidate of this.#candidates) {
      candidate.bytes.copy(this.#bytes, offset, candidate.offset, candidate.offset + candidate.length);
      candidate.bytes = this.#bytes;
      candidate.offset = offset;
      offset += candidate.length;
    }
  }

  /** Ends a settled page of the oldest lines before `timeMs`, unless that would leave it empty. */
  tryEndBefore(timeMs: number): boolean {
    const count = this.#candidates.findLastIndex((candidate) => candidate.timeMs < timeMs) + 1;
    if (count === 0) return false;
    this.#candidates.length = count;
    if (this.#to === undefined || timeMs <= this.#to.timeMs) this.#to = { timeMs, order: 0, start: 0 };
    return true;
  }

  /** Returns the lines of a settled page in its order. Their size as JSON may move `boundary` further. */
  decode(): LogLine[] {
    const lines: LogLine[] = [];
    this.#cutAtSize(({ origin, bytes, offset }) => {
      const line = lineAt(origin, bytes, offset);
      lines.push(line);
      return jsonBytes(line);
    });
    return lines.slice(0, this.#candidates.length);
  }

  /** Returns the lines of a settled page in its order, without decoding them. */
  pack(): PackedLines {
    const indexes = new Map<Origin, number>();
    const sourceIndexes = this.#candidates.map(({ origin }) => {
      const index = indexes.get(origin) ?? indexes.size;
      indexes.set(origin, index);
      return index;
    });
    const { offset = 0, length = 0 } = this.#candidates.at(-1) ?? {};
    const base64 = this.#bytes.toString('base64', 0, offset + length);
    return { sources: [...indexes.keys()].map(sourceOf), sourceIndexes, base64 };
  }

  #cutAtSize(sizeOf: (candidate: Candidate) => number): void {
    let bytes = 0;
    const excessIndex = this.#candidates.findIndex((candidate) => {
      bytes += sizeOf(candidate);
      return bytes > this.#limits.bytesMax;
    });
    if (excessIndex >= 0) this.#cutAt(excessIndex);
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

/** Leaves out a pod's labels and owners, which a reader of its log need not be allowed to see. */
function sourceOf(origin: Origin): LogSource {
  if ('component' in origin) return origin;
  const { namespace, pod, container, node } = origin;
  return { namespace, pod, container, node };
}

function compareKeys(a: LineKey, b: LineKey): number {
  return a.timeMs - b.timeMs || a.order - b.order || a.start - b.start;
}
