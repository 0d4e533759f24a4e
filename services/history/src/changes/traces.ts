// The history service's trace queries. Routine traces (reads, access reviews, Lease renewals) and notable
// traces (all others) are stored in separate logs.

import type { SpanList, TraceList, TraceSummary } from '@kubelab/history/changes';
import type { SpanRecord } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { Query } from '../recorder.js';
import { readPeriod, readString } from '../request-fields.js';
import { readLimit, readStrings } from './fields.js';
import { LatestItems } from './latest-items.js';
import type { SpanBlockHeader, SpanLog } from './span-log.js';
import { linesOf, type TaggedLog } from './tagged-log.js';
import { addSummary, createTraceFilter } from './trace-summary.js';

const tracesMax = 300;
const traceIdsMax = 200;
const spanBytesMax = 6 * 2 ** 20;
/**
 * The searched time range is widened by this margin, to include the spans of traces that cross its
 * boundaries.
 */
const marginMs = 60_000;
/** The search stops early after this many traces. */
const summariesMax = 10_000;

export async function listTraces(log: SpanLog, query: Query): Promise<TraceList> {
  query.reader.requireOperator('traces');
  const limit = readLimit(query.fields, tracesMax);
  const routineTraces = query.fields.routine === true ? await findSummaries(log.routine, query, limit) : [];
  const allTraces = [...routineTraces, ...(await findSummaries(log.notable, query, limit))];
  // A notable trace may have its first spans in the routine log. The summary from the notable log wins.
  const traces = [...new Map(allTraces.map((trace) => [trace.traceId, trace])).values()];
  traces.sort((a, b) => b.startMs - a.startMs);
  return { traces: traces.slice(0, limit), hasOlder: traces.length > limit };
}

/**
 * Returns the matching traces that began in the queried period. Older traces may be omitted once more than
 * `limit` have been found.
 */
async function findSummaries(log: TaggedLog<SpanBlockHeader>, { fields, signal }: Query, limit: number) {
  const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY } = readPeriod(fields);
  const matchesSearch = createTraceFilter(readString(fields, 'search') ?? '', fields.failed === true);
  const matchesQuery = (trace: TraceSummary) =>
    trace.startMs >= sinceMs && trace.startMs <= untilMs && matchesSearch(trace);
  const summaries = new Map<string, TraceSummary>();
  // Holds only start times, to compute the cutoff before which the search can skip blocks.
  const newestStarts = new LatestItems<undefined>(limit);
  const cutoffMs = () => newestStarts.cutoffMs - marginMs;
  const search = { sinceMs: sinceMs - marginMs, untilMs: untilMs + marginMs, cutoffMs, signal };
  for await (const { head } of log.search(search)) {
    for (const partialSummary of head.traces) {
      if (!summaries.has(partialSummary.traceId) && matchesQuery(partialSummary))
        newestStarts.add(undefined, partialSummary.startMs, 0);
      addSummary(summaries, partialSummary);
    }
    if (summaries.size >= summariesMax) break;
  }
  return [...summaries.values()].filter(matchesQuery);
}

/**
 * Returns the spans of the given traces. The response's `isCut` is true if it was truncated at the size
 * limit.
 */
export async function listSpans(log: SpanLog, { fields, reader, signal }: Query): Promise<SpanList> {
  reader.requireOperator('traces');
  const traceIds = readStrings(fields, 'traceIds', traceIdsMax);
  if (!traceIds.every((id) => /^[0-9a-f]{32}$/.test(id)))
    throw new WireError('invalidArgument', 'a trace ID must be 32 hexadecimal digits');
  const spans = new Map<string, SpanRecord>();
  const toResponse = (isCut: boolean) => ({
    spans: [...spans.values()].sort((a, b) => a.startMs - b.startMs),
    isCut,
  });
  let bytes = 0;
  for (const spanLog of [log.notable, log.routine])
    for await (const block of spanLog.search({ tags: traceIds, signal }))
      for (const line of linesOf(block)) {
        const span: SpanRecord = JSON.parse(line);
        if (!traceIds.includes(span.traceId)) continue;
        bytes += Buffer.byteLength(line);
        if (bytes > spanBytesMax) return toResponse(true);
        spans.set(`${span.traceId}${span.spanId}`, span);
      }
  return toResponse(false);
}
