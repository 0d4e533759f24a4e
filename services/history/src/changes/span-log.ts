// Stores tracing spans. A trace is routine if it only reads, runs access or token reviews, or renews a Lease.
// Every other trace is notable.

import type { TraceSummary } from '@kubelab/history/changes';
import type { SpanRecord } from '@kubelab/telemetry';
import type { Batch, LaneSink } from '../recorder.js';
import type { Cursor } from '../storage/block.js';
import { splitLines, type TaggedBlockHeader, type TaggedLog, tagHashes } from './tagged-log.js';
import { summarizeTraces } from './trace-summary.js';

/** The number of traces that are remembered as notable. */
const notableTracesMax = 4_096;
/** The size of the latest spans that are remembered in case their trace turns out to be notable. */
const undecidedBytesMax = 128 * 1024;

export interface SpanBlockHeader extends TaggedBlockHeader {
  readonly traces: readonly TraceSummary[];
}

interface SpanLine {
  readonly span: SpanRecord;
  readonly text: string;
}

/**
 * Stores routine and notable traces in separate logs, so that the frequent routine traces cannot evict
 * notable traces. A trace counts as routine until a notable span arrives. Components report in any order, so
 * a span may be in both logs.
 */
export class SpanLog implements LaneSink {
  readonly notable: TaggedLog<SpanBlockHeader>;
  readonly routine: TaggedLog<SpanBlockHeader>;
  readonly #notableIds = new Set<string>();
  #undecidedLines: readonly SpanLine[] = [];

  constructor(logs: Readonly<Record<'notable' | 'routine', TaggedLog<SpanBlockHeader>>>) {
    this.notable = logs.notable;
    this.routine = logs.routine;
  }

  cursor(source: string): Cursor | undefined {
    const [notableCursor, routineCursor] = [this.notable.cursor(source), this.routine.cursor(source)];
    if (notableCursor === undefined || routineCursor === undefined) return notableCursor ?? routineCursor;
    // Return the later cursor. `run` identifies one start of the component's process, and `last` is the last
    // record stored from that run.
    return (Number(notableCursor.run) - Number(routineCursor.run) ||
      notableCursor.last - routineCursor.last) > 0
      ? notableCursor
      : routineCursor;
  }

  async append({ cursor }: Batch['head'], body: Uint8Array): Promise<void> {
    const lines = splitLines(body).map((text): SpanLine => ({ span: JSON.parse(text), text }));
    for (const { span } of lines) if (isNotable(span)) this.#markNotable(span.traceId);
    const isInNotableTrace = ({ span }: SpanLine) => this.#notableIds.has(span.traceId);
    const notableLines = [...this.#undecidedLines, ...lines].filter(isInNotableTrace);
    const routineLines = lines.filter((line) => !isInNotableTrace(line));
    this.#undecidedLines = trimToByteLimit([
      ...this.#undecidedLines.filter((line) => !isInNotableTrace(line)),
      ...routineLines.map(copyLine),
    ]);
    // Store the source's cursor only with the last write, so that the source resends the batch after a crash
    // between the two writes.
    await appendBlock(this.notable, notableLines, routineLines.length === 0 ? cursor : undefined);
    await appendBlock(this.routine, routineLines, cursor);
  }

  #markNotable(traceId: string): void {
    this.#notableIds.delete(traceId);
    this.#notableIds.add(traceId);
    const [oldestId = ''] = this.#notableIds;
    if (this.#notableIds.size > notableTracesMax) this.#notableIds.delete(oldestId);
  }
}

const routinePaths = /^\/apis\/(coordination|authorization|authentication)\.k8s\.io\//;
/** Spans that routine requests have too, so they do not make a trace notable. */
const commonSpanNames = /^(raft |admission |watch leases$|store txn$)/;

/** Reports whether the span shows that its trace is notable, as defined at the top of this file. */
function isNotable({ name, attributes }: SpanRecord): boolean {
  const method = attributes['http.request.method'];
  if (method === undefined) return !commonSpanNames.test(name);
  return method !== 'GET' && method !== 'HEAD' && !routinePaths.test(String(attributes['url.path']));
}

/** In V8, a substring refers to its source, so one retained line would keep its whole batch in memory. */
function copyLine({ span, text }: SpanLine): SpanLine {
  return { span, text: Buffer.from(text).toString() };
}

function trimToByteLimit(lines: readonly SpanLine[]): readonly SpanLine[] {
  let bytes = 0;
  const lastDroppedIndex = lines.findLastIndex(({ text }) => {
    bytes += text.length;
    return bytes > undecidedBytesMax;
  });
  return lines.slice(lastDroppedIndex + 1);
}

async function appendBlock(
  log: TaggedLog<SpanBlockHeader>,
  lines: readonly SpanLine[],
  cursor: Cursor | undefined,
) {
  if (lines.length === 0) return;
  const traces = summarizeTraces(lines.map(({ span }) => span));
  const head: SpanBlockHeader = {
    fromMs: Math.min(...traces.map(({ startMs }) => startMs)),
    toMs: Math.max(...traces.map(({ lastMs }) => lastMs)),
    cursor,
    tags: tagHashes(traces.map(({ traceId }) => traceId)),
    traces,
  };
  await log.append(head, lines.map(({ text }) => text).join('\n'));
}
