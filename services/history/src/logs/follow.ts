import { lineAt } from '@kubelab/history/log-lines';
import type { LogLine } from '@kubelab/history/logs';
import type { Block } from '../storage/block.js';
import { jsonBytes, type LinesHead, type Origin } from './lines.js';
import type { PageLimits } from './page.js';
import type { Scanner } from './scanner.js';
import type { LogOffset, LogPart, LogStore } from './store.js';

export interface FollowResult {
  /** The matching lines in order of arrival, each with the container or component that wrote it. */
  readonly lines: readonly { readonly origin: Origin; readonly line: LogLine }[];
  /** Where the next read continues: one offset for each part (segment log) of the store. */
  readonly offsets: readonly LogOffset[];
}

interface BlockWithOffset {
  readonly offset: LogOffset;
  readonly block: Block<LinesHead>;
}

/**
 * Returns the next page of matching lines after the given offsets, merged from all parts of the store. Used
 * to follow and to export logs.
 */
export async function readLinesAfter(
  store: LogStore,
  scanner: Scanner,
  afterOffsets: readonly LogOffset[],
  { linesMax, bytesMax }: PageLimits,
): Promise<FollowResult> {
  const endOffsets = store.endOffsets();
  const readers = store.parts.map((part, index) =>
    readBlocks(part, scanner, afterOffsets[index], endOffsets[index]),
  );
  const nextBlocks: (BlockWithOffset | undefined)[] = [];
  for (const reader of readers) nextBlocks.push((await reader.next()).value);
  const lines: FollowResult['lines'][number][] = [];
  const offsets = () => endOffsets.map((endOffset, index) => nextBlocks[index]?.offset ?? endOffset);
  let bytes = 0;
  for (;;) {
    const arrivalOrders = nextBlocks.map((next) => next?.block.head.order ?? Number.POSITIVE_INFINITY);
    const index = arrivalOrders.indexOf(Math.min(...arrivalOrders));
    const earliestBlock = nextBlocks[index];
    if (earliestBlock === undefined) return { lines, offsets: offsets() };
    const hits = await scanner.findMatches(earliestBlock.block, earliestBlock.offset.line);
    if (hits !== undefined)
      for (const start of hits.lineStarts) {
        const line = lineAt(hits.origin, earliestBlock.block.body, start);
        bytes += jsonBytes(line);
        if (lines.length >= linesMax || bytes > bytesMax)
          return { lines, offsets: offsets().with(index, { ...earliestBlock.offset, line: start }) };
        lines.push({ origin: hits.origin, line });
      }
    nextBlocks[index] = (await readers[index]?.next())?.value;
  }
}

async function* readBlocks(
  { sourceType, log }: LogPart,
  { selection }: Scanner,
  afterOffset: LogOffset | undefined,
  endOffset: LogOffset | undefined,
): AsyncGenerator<BlockWithOffset, undefined> {
  if (
    afterOffset === undefined ||
    endOffset === undefined ||
    (selection.sourceType ?? sourceType) !== sourceType
  )
    return;
  // Segment numbering starts over after a part has been emptied.
  const startOffset =
    afterOffset.segment > endOffset.segment ? { segment: 0, block: 0, line: 0 } : afterOffset;
  for (const segment of log.segments(selection)) {
    const { number } = segment;
    if (number < startOffset.segment || number > endOffset.segment) continue;
    for (const block of await log.read(segment, number === startOffset.segment ? startOffset.block : 0)) {
      if (number === endOffset.segment && block.start >= endOffset.block) return;
      const line = number === startOffset.segment && block.start === startOffset.block ? startOffset.line : 0;
      yield { offset: { segment: number, block: block.start, line }, block };
    }
  }
}
