// Reads the stored lines in the order of their times, one page at a time and in either direction.

import type { Clock } from '@kubelab/world';
import type { Block } from '../storage/block.js';
import type { Segment } from '../storage/segment-log.js';
import type { ForwardCursor } from './cursors.js';
import type { LinesHead } from './lines.js';
import { type LineKey, LinePage, type PageLimits } from './page.js';
import type { BlockMatches, Scanner } from './scanner.js';
import type { LogOffset, LogPart, LogStore } from './store.js';

/** After this time, a page of the oldest lines is returned although it is not full. */
const pageDelayMs = 100;

type MatchListener = (block: Block<LinesHead>, matches: BlockMatches) => void;

interface StoredSegment {
  readonly part: LogPart;
  readonly segment: Readonly<Segment>;
  /** The blocks from this offset on are not read. */
  readonly endBlock: number;
}

/** The lines that match a query, and that were stored before `endOffsets`. */
export class StoredLines {
  readonly #store: LogStore;
  readonly #scanner: Scanner;
  readonly #endOffsets: readonly LogOffset[];
  /** Includes the segments that are removed while this object is in use. */
  readonly #segments: readonly StoredSegment[];

  constructor(store: LogStore, scanner: Scanner, endOffsets: readonly LogOffset[]) {
    this.#store = store;
    this.#scanner = scanner;
    this.#endOffsets = endOffsets;
    const { selection } = scanner;
    this.#segments = store.parts.flatMap((part, index) => {
      const end = endOffsets[index];
      if (end === undefined || (selection.sourceType ?? part.sourceType) !== part.sourceType) return [];
      return part.log
        .segments(selection)
        .filter(({ number }) => number <= end.segment)
        .map((segment) => ({
          part,
          segment,
          endBlock: segment.number === end.segment ? end.block : Infinity,
        }));
    });
  }

  /** Reads the newest lines before a key. With `onMatches`, it reads all segments and reports each match. */
  async readNewest(limits: PageLimits, before?: LineKey, onMatches?: MatchListener): Promise<LinePage> {
    const page = new LinePage('newest', limits, before);
    const newestFirst = this.#segments.toSorted(
      ({ segment: a }, { segment: b }) => b.toMs - a.toMs || b.number - a.number,
    );
    for (const stored of newestFirst) await this.#scan(stored, page, onMatches);
    return page;
  }

  /** Returns the boundary before the newest `count` lines, or undefined if there are no other lines. */
  async findTail(count: number, { linesMax, bytesMax }: PageLimits): Promise<LineKey | undefined> {
    let boundary: LineKey | undefined;
    let remaining = count;
    do {
      const page = await this.readNewest({ linesMax: Math.min(remaining, linesMax), bytesMax }, boundary);
      boundary = page.boundary;
      remaining -= page.lineCount;
    } while (boundary !== undefined && remaining > 0);
    return boundary;
  }

  /** Reads the oldest lines from a key on. */
  async readOldest(limits: PageLimits, from: LineKey | undefined, clock: Clock): Promise<LinePage> {
    const page = new LinePage('oldest', limits, from);
    const dueAtMs = clock.monotonicMs() + pageDelayMs;
    // The times are copied, because a late line changes those of an open segment during the scan.
    const oldestFirst = this.#segments
      .map((stored) => ({ stored, fromMs: stored.segment.fromMs }))
      .sort((a, b) => a.fromMs - b.fromMs);
    for (const { stored, fromMs } of oldestFirst) {
      // No remaining segment has a line before `fromMs`, so the page is complete up to that time.
      if (clock.monotonicMs() >= dueAtMs && page.tryEndBefore(fromMs)) break;
      await this.#scan(stored, page);
    }
    return page;
  }

  /** Returns the cursor for the lines from a key on. */
  cursorAt(from: LineKey): ForwardCursor {
    const unreadSegments = this.#store.parts.map(
      (part) =>
        this.#segments.find((stored) => stored.part === part && stored.segment.toMs >= from.timeMs)?.segment
          .number ?? 0,
    );
    return { from, endOffsets: this.#endOffsets, unreadSegments };
  }

  async #scan(
    { part, segment, endBlock }: StoredSegment,
    page: LinePage,
    onMatches?: MatchListener,
  ): Promise<void> {
    if (onMatches === undefined && !page.mayInclude(segment)) return;
    const blocks = await part.log.read(segment, 0, this.#scanner.selection.maySelect);
    for (const block of page.takes === 'oldest' ? blocks : blocks.reverse()) {
      if (block.start >= endBlock) continue;
      const mayBeOnPage = page.mayInclude(block.head);
      const matches =
        mayBeOnPage || onMatches !== undefined ? await this.#scanner.findMatches(block) : undefined;
      if (matches === undefined) continue;
      if (mayBeOnPage) page.add(block, matches);
      onMatches?.(block, matches);
    }
    page.settle();
  }
}
