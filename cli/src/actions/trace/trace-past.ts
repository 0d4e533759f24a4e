import { mergeLogs } from '@kubelab/history/merge-logs';
import { hasId, incidentMarginMs, readStoredMessages, unionOf } from '@kubelab/history/messages';
import type { QueryHistory } from '@kubelab/history/methods';
import { timeOfDay, untilRecovery } from '@kubelab/history/traffic';
import { mergeIncidentLogs } from '@kubelab/history/traffic-summary';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import {
  isSampled,
  type MessageRecord,
  type RecordedIncident,
  type SpanRecord,
  traceIdOf,
} from '@kubelab/telemetry';
import { UsageError } from '@kubelab/terminal';
import type { ComponentQueries } from '../../cluster/component-queries.js';
import { requireRunning } from '../../cluster/running-cluster.js';
import { readLatestMessages } from '../../features/trace/latest-messages.js';
import type { TraceFilter } from '../../features/trace/message-filter.js';
import { readIncidents } from '../../features/trace/past-incidents.js';
import {
  describeGaps,
  type PastMessages,
  readPastMessages,
  tryHistory,
} from '../../features/trace/past-messages.js';
import { readRecordedCounts } from '../../features/trace/recorded-history.js';
import { routineHiddenNote } from '../../features/trace/routine-messages.js';
import { searchMessages } from '../../features/trace/search.js';
import { isFiltered, type SearchFlags, wantsSummary } from '../../features/trace/search-flags.js';
import type { CommandHost } from '../../host/command-host.js';
import { outputSearch, type Search, showsWrites } from './search-output.js';
import { formatSpanTree } from './trace-spans.js';

interface PastOptions {
  readonly dataDirectory: string;
  readonly knownCluster: KnownCluster;
  readonly queries: ComponentQueries;
  readonly flags: SearchFlags;
  readonly filter: TraceFilter;
  readonly incident: RecordedIncident | undefined;
  /** The current flows of the pod that the filter names. */
  readonly flows: Promise<readonly MessageRecord[]>;
}

/** Implements `kubelab trace` without `--follow`: searches what the components and history-0 have kept. */
export async function tracePast(host: CommandHost, options: PastOptions): Promise<void> {
  const { knownCluster, queries, flags, filter, incident } = options;
  const specs = components(knownCluster.cluster);
  const nowMs = host.world.clock.nowMs();
  const [past, flows] = await Promise.all([readWithContext(options), options.flows]);
  // No component returned its message log, so the cluster may be down.
  if (past.logs.size === 0) await requireRunning(host.world, knownCluster);
  const askHistory = async <T>(work: (queryHistory: QueryHistory) => Promise<T>) =>
    past.storedMessages && tryHistory(queries, specs, work);
  const allRecords =
    incident !== undefined && flags.save === undefined && wantsSummary(flags)
      ? mergeIncidentLogs(untilRecovery(incident), past.logs, past.storedMessages?.records ?? [])
      : [...past.records, ...flows];
  const found = searchMessages(allRecords, filter);
  const result = past.omitsRoutine ? { ...found, notes: [routineHiddenNote] } : found;
  const { id, output, untilMs, sinceMs = result.records[0]?.timeMs ?? nowMs } = filter;
  const isText = output === 'text' && flags.save === undefined;
  const [marks, spans = []] = await Promise.all([
    isText || flags.save !== undefined
      ? askHistory((query) => readIncidents(query, { sinceMs, untilMs }, nowMs))
      : { incidents: [], notes: [] },
    id !== undefined && isText ? askHistory((query) => readSpans(query, id, result.records)) : [],
  ]);
  const gaps = [
    ...describeGaps(past, { ...filter, untilMs: Math.min(nowMs, untilMs ?? nowMs) }, result.shownSinceMs),
    ...(marks?.notes ?? ['kills, restarts and elections are not marked, because history-0 did not respond']),
    ...(incident !== undefined && (untilMs ?? nowMs) > nowMs
      ? [`messages after ${timeOfDay(nowMs)} are missing, because the period had not ended yet`]
      : []),
  ];
  if (id !== undefined && result.records.length + spans.length === 0)
    throw new UsageError(
      [...result.notes, ...gaps, `'kubelab logs --trace ${id}' searches the logs`].join('; '),
    );
  const incidents = [
    ...(marks?.incidents ?? []).filter((other) => other.id !== incident?.id),
    ...(incident ? [incident] : []),
  ];
  const recorded = specs.map(({ name, kind }) => ({ name, kind }));
  const search: Search = {
    flags,
    filter,
    allRecords,
    result,
    incident,
    incidents,
    components: recorded,
    copies: past.storedMessages?.copies,
    gaps,
    readCounts: (period) => readRecordedCounts(host, options.dataDirectory, period),
    nowMs,
  };
  await outputSearch(host, search);
  // The messages of a single write say more than its spans, and both would not fit on one screen.
  const isOneWrite = showsWrites(search) && new Set(result.writePaths.map(({ key }) => key)).size === 1;
  if (spans.length === 0 || (isOneWrite && !flags.all)) return;
  for (const line of ['', ...formatSpanTree(host.terminal, { spans, unresponsiveNames: [] }, flags.all)])
    host.terminal.print(line);
}

/** The other hops of a connection, and Raft's acknowledgements, lack the ID, so they are read by time. */
async function readWithContext({ knownCluster, queries, flags, filter }: PastOptions): Promise<PastMessages> {
  const specs = components(knownCluster.cluster);
  const { limit = 0, all, sinceMs, untilMs } = filter;
  const hasOtherFilter = isFiltered({ ...flags, limit: undefined }) || (sinceMs ?? untilMs) !== undefined;
  const latest =
    limit > 0 && !all && !hasOtherFilter && (await readLatestMessages(queries, specs, { ...filter, limit }));
  if (latest) return latest;
  const past = await readPastMessages(queries, specs, filter);
  const { id } = filter;
  const found = id === undefined ? [] : past.records.filter((record) => hasId(record, id));
  const timesMs = found
    .flatMap(({ hop, method, timeMs }) => {
      if (hop !== undefined) return [hop.startMs, hop.startMs + hop.durationMs];
      return method === 'store.txn' ? timeMs : [];
    })
    .sort((a, b) => a - b);
  const [firstMs] = timesMs;
  if (firstMs === undefined) return past;
  const period = {
    sinceMs: firstMs - incidentMarginMs,
    untilMs: (timesMs.at(-1) ?? firstMs) + incidentMarginMs,
  };
  const context = await tryHistory(queries, specs, (query) => readStoredMessages(query, period));
  const stored = unionOf([context?.records ?? [], past.storedMessages?.records ?? []]);
  return { ...past, records: mergeLogs(past.logs, stored) };
}

/** The spans of a sampled trace outlive its messages. */
async function readSpans(
  queryHistory: QueryHistory,
  id: string,
  records: readonly MessageRecord[],
): Promise<readonly SpanRecord[]> {
  const candidates =
    records.length > 0
      ? records.map(({ trace }) => (isSampled(trace) ? traceIdOf(trace) : undefined))
      : (await queryHistory('traces', { search: id, routine: true })).traces.map(({ traceId }) => traceId);
  const traceId = [...candidates, id].find(
    (candidate) => candidate?.length === 32 && candidate.startsWith(id),
  );
  return traceId === undefined ? [] : (await queryHistory('spans', { traceIds: [traceId] })).spans;
}
