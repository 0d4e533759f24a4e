// The text form of the cursors in log queries: whole numbers with hyphens between them. The cursors hold all
// state of a query, so history-0 keeps none between its pages.

import type { LineKey } from './page.js';
import type { LogOffset, LogStore } from './store.js';

/** The position of a read that goes from the oldest to the newest line. */
export interface ForwardCursor {
  readonly from: LineKey;
  /** The end of each part when the read began. Lines that arrive later are left to `after`. */
  readonly endOffsets: readonly LogOffset[];
  /** The number of each part's oldest segment that may have unread lines, or 0 if there is none. */
  readonly unreadSegments: readonly number[];
}

export function formatPosition(offsets: readonly LogOffset[]): string {
  return offsets.flatMap(({ segment, block, line }) => [segment, block, line]).join('-');
}

/** Returns undefined if the text is not a position in this store. */
export function parsePosition({ parts }: LogStore, position: string): LogOffset[] | undefined {
  const numbers = parseNumbers(position, 3 * parts.length);
  if (numbers === undefined) return undefined;
  return parts.map((_, index) => {
    const [segment = 0, block = 0, line = 0] = numbers.slice(3 * index);
    return { segment, block, line };
  });
}

export function formatKey({ timeMs, order, start }: LineKey): string {
  return [timeMs, order, start].join('-');
}

export function parseKey(text: string): LineKey | undefined {
  const [timeMs, order = 0, start = 0] = parseNumbers(text, 3) ?? [];
  return timeMs === undefined ? undefined : { timeMs, order, start };
}

export function formatForwardCursor({ from, endOffsets, unreadSegments }: ForwardCursor): string {
  return [formatKey(from), formatPosition(endOffsets), unreadSegments.join('-')].join('.');
}

export function parseForwardCursor(store: LogStore, text: string): ForwardCursor | undefined {
  const [key = '', position = '', segments = ''] = text.split('.');
  const from = parseKey(key);
  const endOffsets = parsePosition(store, position);
  const unreadSegments = parseNumbers(segments, store.parts.length);
  return from && endOffsets && unreadSegments && { from, endOffsets, unreadSegments };
}

function parseNumbers(text: string, count: number): number[] | undefined {
  const words = text.split('-');
  return words.length === count && words.every((word) => /^\d{1,16}$/.test(word))
    ? words.map(Number)
    : undefined;
}
