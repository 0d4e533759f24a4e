import { setMaxListeners } from 'node:events';
import { debugMethods } from '@kubelab/component/methods';
import { mergeLogs } from '@kubelab/history/merge-logs';
import { type MessageQuery, readStoredMessages, type StoredTraffic } from '@kubelab/history/messages';
import { callHistory, type QueryHistory } from '@kubelab/history/methods';
import { describeUncovered } from '@kubelab/history/traffic';
import type { ComponentSpec } from '@kubelab/supervisor/cluster';
import { type MessageLog, type MessageRecord, matchesComponent } from '@kubelab/telemetry';
import { isElectionMessage } from '@kubelab/telemetry/contents';
import { raftTypes } from '@kubelab/telemetry/messages';
import { describeMissing, headOnly, type MissingComponent, type QueryWork, WireError } from '@kubelab/wire';
import type { ComponentQueries } from '../../cluster/component-queries.js';
import { matchesFilter, type TraceFilter } from './message-filter.js';

export interface PastMessages {
  /** Oldest first. They include messages that do not match the filter. */
  readonly records: readonly MessageRecord[];
  readonly logs: ReadonlyMap<string, MessageLog>;
  readonly missingComponents: readonly MissingComponent[];
  /** Undefined if history-0 did not respond. */
  readonly storedMessages: StoredTraffic | undefined;
  /** Routine messages were not read, so they cannot be counted. */
  readonly omitsRoutine?: boolean;
}

const searchTimeoutMs = 15_000;
const decoder = new TextDecoder();

/**
 * Reads the past messages between components for `kubelab trace`, from each component's message log and from
 * history-0.
 */
export async function readPastMessages(
  queries: ComponentQueries,
  specs: readonly ComponentSpec[],
  { from, to, kind, about, id, failed, slowerThan, sinceMs, untilMs }: TraceFilter,
): Promise<PastMessages> {
  // Retries, connections, writes and routine messages are recognized from the messages around them, so a
  // search reads its whole period.
  const isSearch =
    failed === true ||
    (sinceMs ?? untilMs ?? id ?? slowerThan ?? about) !== undefined ||
    [from, to].some((name) => name?.includes('/'));
  // A kind can name an outcome, whose messages go in the opposite direction.
  const selection = kind === undefined ? { from, to } : { kind };
  const query: MessageQuery = isSearch ? { id, sinceMs, untilMs } : selection;
  const [storedMessages, { values, missing: missingComponents }] = await Promise.all([
    tryHistory(queries, specs, (queryHistory) => readStoredMessages(queryHistory, query)),
    queries.queryAll(specs, createLogQuery(query)),
  ]);
  const logs = new Map(values.map(({ name, value }) => [name, value]));
  return { records: mergeLogs(logs, storedMessages?.records ?? []), logs, missingComponents, storedMessages };
}

/** Returns undefined if the cluster has no history-0, or if it does not respond. */
export async function tryHistory<T>(
  queries: ComponentQueries,
  specs: readonly ComponentSpec[],
  work: (queryHistory: QueryHistory) => Promise<T>,
): Promise<T | undefined> {
  const { values } = await queries.queryAll(
    specs.filter((spec) => spec.kind === 'history'),
    (client, callOptions) =>
      work((name, request) => {
        // Concurrent requests share this signal.
        setMaxListeners(0, callOptions.signal);
        return callHistory(client, name, request, callOptions);
      }),
    { connectedTimeoutMs: searchTimeoutMs },
  );
  return values[0]?.value;
}

export function createLogQuery({ kind, sinceMs }: MessageQuery, latest?: number): QueryWork<MessageLog> {
  const head = {
    follow: false,
    asLog: true,
    kind: kind ?? null,
    since: sinceMs ?? 0,
    ...(latest && { latest }),
  };
  return async (client, callOptions) => {
    const stream = client.openStream(debugMethods.messages, headOnly(head), callOptions);
    for await (const { payload } of stream) return JSON.parse(decoder.decode(payload));
    throw new WireError('unavailable', 'the stream ended without the message log');
  };
}

/** Describes what the trace may lack, in the period from `shownSinceMs` on. */
export function describeGaps(messages: PastMessages, filter: TraceFilter, shownSinceMs: number): string[] {
  const { logs, storedMessages } = messages;
  const missing = describeMissing(
    messages.missingComponents.filter(({ name }) => matchesComponent(name, filter.from)),
  );
  const sources = storedMessages === undefined ? 'peers' : 'peers and history-0';
  const notes = missing.map((text) => `${text}: showing the messages that ${sources} recorded`);
  if (storedMessages?.isTruncated)
    notes.push('older stored messages are omitted; select fewer with --since, --until or --incident');
  const type = raftTypes.find((each) => each.toLowerCase() === filter.kind?.toLowerCase());
  if (isElectionMessage({ raft: type && { type } }) && storedMessages !== undefined)
    return [...notes, ...describeMissingTerms(messages, filter, shownSinceMs)];
  if (storedMessages === undefined)
    notes.push('without history-0, earlier elections and the messages of earlier incidents are missing');
  if (filter.id !== undefined) return notes;
  const { sinceMs, untilMs } = filter;
  if (sinceMs !== undefined && untilMs !== undefined) {
    const inMemory = [...logs].map(([component, log]) => ({
      component,
      fromMs: log.sinceMs,
      toMs: untilMs,
      hasDropped: log.hasDropped,
    }));
    const period = { sinceMs: Math.max(sinceMs, shownSinceMs), untilMs };
    return notes.concat(describeUncovered([...inMemory, ...(storedMessages?.copies ?? [])], period) ?? []);
  }
  const restartedSenders = new Set(
    messages.records
      .filter(({ from, timeMs }) => timeMs < (logs.get(from)?.sinceMs ?? 0))
      .map(({ from }) => from),
  );
  // The messages of a sender without a log are only as complete as the logs of their receivers.
  const receivers = new Set(
    messages.records
      .filter((record) => !logs.has(record.from) && matchesFilter(record, filter))
      .map(({ to }) => to),
  );
  const incompleteLogs = [...logs].filter(
    ([name, { hasDropped }]) =>
      (matchesComponent(name, filter.from) || receivers.has(name)) &&
      (hasDropped || restartedSenders.has(name)),
  );
  const completeSinceMs = Math.max(0, ...incompleteLogs.map(([, { sinceMs }]) => sinceMs));
  if (completeSinceMs > shownSinceMs) {
    const time = new Date(completeSinceMs).toISOString().slice(11, 19);
    notes.push(
      `some messages from before ${time} are missing, because components keep only their latest messages; --incident and --since also search those saved during incidents`,
    );
  }
  return notes;
}

/**
 * Reports Raft terms for which no vote requests were recorded. That happens if etcd members exit before
 * history-0 has collected their election messages.
 */
function describeMissingTerms(
  messages: PastMessages,
  { from, to, kind }: TraceFilter,
  sinceMs: number,
): string[] {
  // With any other filter, gaps between terms are normal.
  if (from !== undefined || to !== undefined || kind?.toLowerCase() !== 'requestvote') return [];
  const terms = messages.records
    .flatMap(({ raft, timeMs }) =>
      raft?.type === 'RequestVote' && timeMs >= sinceMs ? (raft.term ?? []) : [],
    )
    .sort((a, b) => a - b);
  const gaps = terms.flatMap((term, index) => {
    const [first, last] = [(terms[index - 1] ?? term) + 1, term - 1];
    if (first === last) return `term ${first}`;
    return first < last ? `terms ${first} to ${last}` : [];
  });
  return gaps.length === 0 ? [] : [`no vote requests were recorded for ${gaps.join(', ')}`];
}
