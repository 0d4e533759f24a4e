import type { LogResponse } from '@kubelab/history/logs';
import type { Gap } from '@kubelab/history/status';
import { WireError } from '@kubelab/wire';
import type { Query, RecorderContext } from '../recorder.js';
import { readNumber, readString } from '../request-fields.js';
import type { Gaps } from '../storage/gaps.js';
import { formatPosition, parseNumbers, parsePosition, readLinesAfter } from './follow.js';
import { type Origin, type PodOrigin, timeAt } from './lines.js';
import { type LineKey, NewestLines } from './newest-lines.js';
import { Scanner } from './scanner.js';
import { parseSelection, type Selection } from './selection.js';
import type { LogOffset, LogStore } from './store.js';
import { TimeSlicer } from './time-slicer.js';

const linesDefault = 1_000;
const linesMax = 10_000;
const responseBytesMax = 4 * 2 ** 20;
const bucketsMax = 240;

/**
 * A record of dropped log lines. For a container, `origin` identifies the pod, so that filters and
 * permissions also apply to the gap.
 */
export interface LogGap extends Gap {
  readonly origin?: PodOrigin;
}

type Histogram = NonNullable<LogResponse['histogram']> & { readonly counts: number[] };

/**
 * Handles the `history.logs` RPC. Returns a page of the newest matching lines or, if the request has `after`,
 * the lines stored since that position.
 */
export async function searchLogs(
  { world, gaps }: Pick<RecorderContext, 'world' | 'gaps'>,
  store: LogStore,
  query: Query,
): Promise<LogResponse> {
  const { fields, signal } = query;
  const limits = {
    linesMax: readCount(fields, 'limit', linesMax) ?? linesDefault,
    bytesMax: responseBytesMax,
  };
  const { after, before } = readPaging(fields, store);
  const histogram = createHistogram(fields, world.clock.nowMs());
  const selection = await parseSelection(query);
  const scanner = new Scanner(selection, new TimeSlicer(world, signal));
  const endOffsets = store.endOffsets();
  const newestLines = after === undefined ? new NewestLines(limits, before) : undefined;
  await scanSegments(store, scanner, endOffsets, { newestLines, histogram });
  const commonFields = { histogram, gaps: await findReadableGaps(gaps, selection) };
  if (newestLines !== undefined) {
    const { lines, older } = newestLines.result();
    return { lines, older: older?.join('-'), position: formatPosition(endOffsets), ...commonFields };
  }
  const followResult = await readLinesAfter(store, scanner, after ?? endOffsets, limits);
  const lines = followResult.lines.map(({ line }) => line).sort((a, b) => a.timeMs - b.timeMs);
  return { lines, position: formatPosition(followResult.offsets), ...commonFields };
}

/**
 * Reads the segments up to `endOffsets`, newest first. Unless a histogram is requested, segments that cannot
 * contribute to the page are skipped.
 */
async function scanSegments(
  { parts }: LogStore,
  scanner: Scanner,
  endOffsets: readonly LogOffset[],
  {
    newestLines,
    histogram,
  }: { readonly newestLines?: NewestLines | undefined; readonly histogram?: Histogram | undefined },
): Promise<void> {
  const { selection } = scanner;
  // The store consists of several parts, each of which is a separate on-disk log.
  const segments = parts.flatMap(({ sourceType, log }, index) =>
    (selection.sourceType ?? sourceType) === sourceType
      ? log.segments(selection).map((segment) => ({ log, segment, end: endOffsets[index] }))
      : [],
  );
  segments.sort((a, b) => b.segment.toMs - a.segment.toMs || b.segment.number - a.segment.number);
  for (const { log, segment, end } of segments) {
    if (histogram === undefined && !newestLines?.mayInclude(segment)) continue;
    for (const block of (await log.read(segment, 0, selection.maySelect)).reverse()) {
      if (segment.number === end?.segment && block.start >= end.block) continue;
      const mayBeOnPage = newestLines?.mayInclude(block.head);
      const hits = mayBeOnPage || histogram !== undefined ? await scanner.findMatches(block) : undefined;
      if (hits === undefined) continue;
      if (mayBeOnPage) newestLines?.add(block, hits);
      if (histogram !== undefined) addToHistogram(histogram, block.body, hits.lineStarts);
    }
  }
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

function readPaging(fields: Query['fields'], store: LogStore): { after?: LogOffset[]; before?: LineKey } {
  const [position, older] = [readString(fields, 'after'), readString(fields, 'before')];
  if (position !== undefined && older !== undefined)
    throw new WireError('invalidArgument', `set either 'after' or 'before', not both`);
  if (position !== undefined) {
    const after = parsePosition(store, position);
    if (after !== undefined) return { after };
    throw new WireError('invalidArgument', `'after' must be the 'position' value of an earlier response`);
  }
  if (older === undefined) return {};
  const [timeMs, order = 0, start = 0] = parseNumbers(older, 3) ?? [];
  if (timeMs !== undefined) return { before: [timeMs, order, start] };
  throw new WireError(
    'invalidArgument',
    `invalid page cursor in 'before'; copy it from the field 'older' of the previous response`,
  );
}

function createHistogram(fields: Query['fields'], nowMs: number): Histogram | undefined {
  const buckets = readCount(fields, 'buckets', bucketsMax) ?? 0;
  if (buckets === 0) return undefined;
  const fromMs = readNumber(fields, 'sinceMs');
  if (fromMs === undefined) throw new WireError('invalidArgument', `'buckets' needs 'sinceMs'`);
  const bucketMs = Math.max(1, Math.ceil(((readNumber(fields, 'untilMs') ?? nowMs) - fromMs) / buckets));
  return { fromMs, bucketMs, counts: new Array(buckets).fill(0) };
}
