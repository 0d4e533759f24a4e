import type { StoredMessages } from '@kubelab/history/messages';
import type { ComponentSpec } from '@kubelab/supervisor/cluster';
import { electionKinds, type MessageLog, type MessageRecord, matchesComponent } from '@kubelab/telemetry';
import { describeMissing, type MissingComponent, noBytes, type QueryWork } from '@kubelab/wire';
import type { ComponentQueries } from '../../cluster/component-queries.js';
import { mergeLogs } from './merge-logs.js';
import { matchesFilter, type TraceFilter } from './message-filter.js';
import { parseMessageRecords } from './message-records.js';

export interface PastMessages {
  /** Oldest first. They include messages that do not match the filter. */
  readonly records: readonly MessageRecord[];
  readonly logs: ReadonlyMap<string, MessageLog>;
  readonly missingComponents: readonly MissingComponent[];
  /** Undefined if history-0 did not respond. */
  readonly storedMessages: StoredMessages | undefined;
}

const decoder = new TextDecoder();

/**
 * Reads the past messages between components for `kubelab trace`, from each component's message log and from
 * history-0.
 */
export async function readPastMessages(
  queries: ComponentQueries,
  specs: readonly ComponentSpec[],
  { from, to, kind }: TraceFilter,
): Promise<PastMessages> {
  const head = { from: from ?? null, to: to ?? null, kind: kind ?? null };
  const readStored: QueryWork<StoredMessages> = async (client, callOptions) =>
    JSON.parse(
      decoder.decode(
        (await client.request('history.messages', { head, payload: noBytes }, callOptions)).payload,
      ),
    );
  const [history, { values, missing: missingComponents }] = await Promise.all([
    queries.queryAll(
      specs.filter((spec) => spec.kind === 'history'),
      readStored,
    ),
    queries.queryAll(specs, createLogQuery(kind)),
  ]);
  const logs = new Map(values.map(({ name, value }) => [name, value]));
  const storedMessages = history.values[0]?.value;
  return { records: mergeLogs(logs, storedMessages?.records ?? []), logs, missingComponents, storedMessages };
}

function createLogQuery(kind: string | undefined): QueryWork<MessageLog> {
  const head = { follow: false, asLog: true, kind: kind ?? null };
  return async (client, callOptions) => {
    // Components of kubelab 0.14 ignore `asLog`, and send batches of records in `message.head` instead of one
    // log in the payload.
    const batches: MessageRecord[][] = [];
    for await (const message of client.openStream(
      'debug.messages',
      { head, payload: noBytes },
      callOptions,
    )) {
      if (message.payload.length > 0) return JSON.parse(decoder.decode(message.payload));
      batches.push(parseMessageRecords(message.head));
    }
    return { records: batches.flat(), sinceMs: batches[0]?.[0]?.timeMs ?? 0, hasDropped: true };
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
    notes.push('older stored messages are omitted; select fewer with --kind, --from or --to');
  const isElection = [...electionKinds].some((kind) => kind.toLowerCase() === filter.kind?.toLowerCase());
  if (isElection && storedMessages !== undefined)
    return [...notes, ...describeMissingTerms(messages, filter, shownSinceMs)];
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
      `some messages from before ${time} are missing, because components keep only their latest messages`,
    );
  }
  if (storedMessages === undefined)
    notes.push(
      'without history-0, earlier elections and the last messages before earlier failures are missing',
    );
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
  const votes = messages.records.filter(
    (record) => record.kind === 'RequestVote' && record.timeMs >= sinceMs,
  );
  const terms = votes.map(({ key }) => Number(/^term (\d+)/.exec(key)?.[1])).sort((a, b) => a - b);
  const gaps = terms.flatMap((term, index) => {
    const [first, last] = [(terms[index - 1] ?? term) + 1, term - 1];
    if (first === last) return `term ${first}`;
    return first < last ? `terms ${first} to ${last}` : [];
  });
  return gaps.length === 0 ? [] : [`no vote requests were recorded for ${gaps.join(', ')}`];
}
