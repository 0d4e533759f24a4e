import { timeAt } from '@kubelab/history/log-lines';
import type { LogResponse } from '@kubelab/history/logs';
import type { Gap } from '@kubelab/history/status';
import { WireError } from '@kubelab/wire';
import type { Clock } from '@kubelab/world';
import type { Query, RecorderContext } from '../recorder.js';
import { readNumber, readString } from '../request-fields.js';
import type { Gaps } from '../storage/gaps.js';
import {
  type ForwardCursor,
  formatForwardCursor,
  formatKey,
  formatPosition,
  parseForwardCursor,
  parseKey,
  parsePosition,
} from './cursors.js';
import { readLinesAfter } from './follow.js';
import type { Origin, PodOrigin } from './lines.js';
import type { LineKey, PageLimits } from './page.js';
import { Scanner } from './scanner.js';
import { parseSelection, type Selection } from './selection.js';
import type { LogOffset, LogStore } from './store.js';
import { StoredLines } from './stored-lines.js';
import { TimeSlicer } from './time-slicer.js';

const linesDefault = 1_000;
const linesMax = 10_000;
const packedLinesMax = 25_000;
const responseBytesMax = 4 * 2 ** 20;
const bucketsMax = 240;
const firstKey: LineKey = { timeMs: 0, order: 0, start: 0 };

/**
 * A record of dropped log lines. For a container, `origin` identifies the pod, so that filters and
 * permissions also apply to the gap.
 */
export interface LogGap extends Gap {
  readonly origin?: PodOrigin;
}

type Histogram = NonNullable<LogResponse['histogram']> & { readonly counts: number[] };

type Page = Omit<LogResponse, 'gaps' | 'histogram'>;

interface Search {
  readonly store: LogStore;
  readonly scanner: Scanner;
  readonly limits: PageLimits;
  readonly histogram: Histogram | undefined;
  readonly clock: Clock;
}

/** Handles the `history.logs` RPC. `LogQuery` describes the pages that it returns. */
export async function searchLogs(
  { world, gaps }: Pick<RecorderContext, 'world' | 'gaps'>,
  store: LogStore,
  query: Query,
): Promise<LogResponse> {
  const { fields, signal } = query;
  const { clock } = world;
  const limits = {
    linesMax:
      readCount(fields, 'limit', readString(fields, 'from') === undefined ? linesMax : packedLinesMax) ??
      linesDefault,
    bytesMax: responseBytesMax,
  };
  const readPage = parsePaging(fields, store);
  const histogram = createHistogram(fields, clock.nowMs());
  const selection = await parseSelection(query);
  const scanner = new Scanner(selection, new TimeSlicer(world, signal));
  const page = await readPage({ store, scanner, limits, histogram, clock });
  return { histogram, gaps: await findReadableGaps(gaps, selection), ...page };
}

async function readNewest({ store, scanner, limits, histogram }: Search, before?: LineKey): Promise<Page> {
  const endOffsets = store.endOffsets();
  const page = await new StoredLines(store, scanner, endOffsets).readNewest(
    limits,
    before,
    histogram && (({ body }, { lineStarts }) => addToHistogram(histogram, body, lineStarts)),
  );
  const lines = page.decode().reverse();
  return { lines, older: page.boundary && formatKey(page.boundary), position: formatPosition(endOffsets) };
}

async function readFirst(search: Search, tail: number | undefined): Promise<Page> {
  const stored = new StoredLines(search.store, search.scanner, search.store.endOffsets());
  const start =
    tail === undefined
      ? undefined
      : await stored.findTail(tail, { ...search.limits, linesMax: packedLinesMax });
  return {
    older: start && formatKey(start),
    ...(await readForward(search, stored.cursorAt(start ?? firstKey))),
  };
}

async function readForward({ store, scanner, limits, clock }: Search, cursor: ForwardCursor): Promise<Page> {
  const stored = new StoredLines(store, scanner, cursor.endOffsets);
  const page = await stored.readOldest(limits, cursor.from, clock);
  const hasExpired = store.parts.some(({ log }, index) => {
    const segment = cursor.unreadSegments[index] ?? 0;
    return segment > 0 && log.hasRemovedFrom(segment, 0);
  });
  const newer = page.boundary && formatForwardCursor(stored.cursorAt(page.boundary));
  return { lines: [], packed: page.pack(), newer, position: formatPosition(cursor.endOffsets), hasExpired };
}

async function readArrived(search: Search, after: readonly LogOffset[]): Promise<Page> {
  const { store, scanner, limits, histogram } = search;
  if (histogram !== undefined) await readNewest({ ...search, limits: { ...limits, linesMax: 0 } });
  const { lines, offsets } = await readLinesAfter(store, scanner, after, limits);
  const hasExpired = store.parts.some(({ sourceType, log }, index) => {
    const { segment = 0, block = 0 } = after[index] ?? {};
    return (scanner.selection.sourceType ?? sourceType) === sourceType && log.hasRemovedFrom(segment, block);
  });
  return {
    lines: lines.map(({ line }) => line).sort((a, b) => a.timeMs - b.timeMs),
    position: formatPosition(offsets),
    hasExpired,
  };
}

/**
 * Lines at or after the end of the period, such as those from a node whose clock is ahead, are counted in the
 * last bucket.
 */
function addToHistogram(
  { fromMs, bucketMs, counts }: Histogram,
  body: Buffer,
  lineStarts: readonly number[],
): void {
  for (const start of lineStarts) {
    const index = Math.min(counts.length - 1, Math.floor((timeAt(body, start) - fromMs) / bucketMs));
    counts[index] = (counts[index] ?? 0) + 1;
  }
}

async function findReadableGaps(gaps: Gaps, selection: Selection): Promise<Gap[]> {
  const originOf = ({ origin, source }: LogGap): Origin => origin ?? { component: source };
  const matchingGaps = await gaps.find(
    selection,
    (gap) => gap.lane === 'logs' && selection.selects(originOf(gap)),
  );
  const readableGaps: Gap[] = [];
  for (const gap of matchingGaps) {
    const { source, lane, count, timeMs } = gap;
    if (await selection.mayRead(originOf(gap))) readableGaps.push({ source, lane, count, timeMs });
  }
  return readableGaps;
}

function readCount(fields: Query['fields'], name: string, max: number): number | undefined {
  const value = readNumber(fields, name, max);
  if (value === undefined || Number.isInteger(value)) return value;
  throw new WireError('invalidArgument', `'${name}' must be a whole number`);
}

/** Returns the function that reads the requested page. */
function parsePaging(fields: Query['fields'], store: LogStore): (search: Search) => Promise<Page> {
  const [after, before, from] = ['after', 'before', 'from'].map((name) => readString(fields, name));
  const tail = readCount(fields, 'tail', Number.MAX_SAFE_INTEGER);
  if ([after, before, from].filter((text) => text !== undefined).length > 1)
    refuse(`set only one of 'after', 'before' and 'from'`);
  if (tail !== undefined && from !== 'start') refuse(`'tail' needs 'from' with the value "start"`);
  if (from !== undefined && readNumber(fields, 'buckets')) refuse(`set either 'from' or 'buckets', not both`);
  if (from === 'start') return (search) => readFirst(search, tail);
  if (from !== undefined) {
    const cursor =
      parseForwardCursor(store, from) ??
      refuse(`'from' must be "start" or the 'newer' value of an earlier response`);
    return (search) => readForward(search, cursor);
  }
  if (after !== undefined) {
    const offsets =
      parsePosition(store, after) ?? refuse(`'after' must be the 'position' value of an earlier response`);
    return (search) => readArrived(search, offsets);
  }
  if (before === undefined) return readNewest;
  const key =
    parseKey(before) ??
    refuse(`invalid page cursor in 'before'; copy it from the field 'older' of the previous response`);
  return (search) => readNewest(search, key);
}

function refuse(message: string): never {
  throw new WireError('invalidArgument', message);
}

function createHistogram(fields: Query['fields'], nowMs: number): Histogram | undefined {
  const buckets = readCount(fields, 'buckets', bucketsMax) ?? 0;
  if (buckets === 0) return undefined;
  const fromMs = readNumber(fields, 'sinceMs');
  if (fromMs === undefined) throw new WireError('invalidArgument', `'buckets' needs 'sinceMs'`);
  const bucketMs = Math.max(1, Math.ceil(((readNumber(fields, 'untilMs') ?? nowMs) - fromMs) / buckets));
  return { fromMs, bucketMs, counts: new Array(buckets).fill(0) };
}
