import type { IncidentList } from '@kubelab/history/incidents';
import {
  hasId,
  type IncidentMessages,
  isInPeriod,
  type LatestLogs,
  type LogCopy,
  type StoredMessages,
  unionOf,
} from '@kubelab/history/messages';
import { hasKind, kindNamesOf, type MessageRecord, matchesComponent, matchesKind } from '@kubelab/telemetry';
import { retryWindowMs } from '@kubelab/telemetry/contents';
import { convertEarlierRecord } from '@kubelab/telemetry/messages';
import { linesOf, splitLines, type TaggedBlockHeader, TaggedLog } from '../changes/tagged-log.js';
import { ownReader } from '../reader.js';
import type { LaneSink, Query, Recorder, RecorderContext, Source } from '../recorder.js';
import { readNumber, readPeriod, readString } from '../request-fields.js';
import { blockVersion, type CopyHead, LogCopier, readLog, type VersionedHead } from './log-copier.js';

/**
 * The fraction of the disk budget for Raft election messages. By default, this is enough for more than 1,000
 * elections, which is the number of incidents retained.
 */
const electionsShare = 0.004;
const lastMessagesShare = 0.003;
const failuresShare = 0.01;
const copiesShare = 0.02;
/** The size limits of the parts of a response. Their sum stays below the maximum RPC message size. */
const electionsBytesMax = 4 * 2 ** 20;
const lastMessagesBytesMax = 2 ** 20;
const failuresBytesMax = 2 * 2 ** 20;
/** A page of copied logs ends with the block that reaches this size. */
const pageBytes = 2 * 2 ** 20;

/** The command asks a slower component itself. */
const latestTimeouts = { timeoutMs: 300, connectedTimeoutMs: 300 };

interface MessagesHead extends TaggedBlockHeader, VersionedHead {
  /** The message kinds in the block. Lets a search by kind skip the block without decompressing it. */
  readonly kinds: readonly string[];
}

function parseRecord(line: string, { version }: VersionedHead): MessageRecord {
  return version === undefined ? convertEarlierRecord(JSON.parse(line)) : JSON.parse(line);
}

/** The head of a block without a version has only one of the two names of each kind. */
function mayHaveKind({ version, kinds }: MessagesHead, kind: string): boolean {
  return version === undefined || kinds.some((stored) => matchesKind(stored, kind));
}

/**
 * Stores and serves messages between components: those that the components save (saved-messages.ts and
 * saved-failures.ts in packages/telemetry), and the logs that are copied during incidents.
 */
export async function recordMessages(context: RecorderContext, incidents: Recorder): Promise<Recorder> {
  const { world, folder } = context;
  const openLog = async (name: string, share: number) =>
    new TaggedLog(world, await folder.openLog<MessagesHead>(name, share));
  const elections = await openLog('elections', electionsShare);
  const lastMessages = await openLog('last-messages', lastMessagesShare);
  const failures = await openLog('failed-messages', failuresShare);
  const copyLog = await folder.openLog<CopyHead>('incident-messages', copiesShare);
  const copies = new TaggedLog(world, copyLog);
  const copier = new LogCopier(context, copyLog, async (sinceMs) => {
    const query = { fields: { sinceMs }, reader: ownReader, signal: context.stopping };
    const list = await incidents.methods.incidents?.(query);
    return (list as IncidentList).incidents;
  });
  context.progress.onStored((lane) => {
    if (lane === 'steps') copier.wake();
  });
  // history-0 may be the only component that notices an exit.
  const watchTask = context.sources.runForEach(async (source) => {
    source.onConnectionChange((event) => {
      if (event !== 'refused') copier.wake();
    });
  });
  // `lanes` maps each type of record that components send to the sink that stores it.
  return {
    lanes: {
      elections: createSink(elections),
      lastMessages: createSink(lastMessages),
      failures: createSink(failures),
    },
    methods: {
      messages: async (query): Promise<StoredMessages> => {
        query.reader.requireOperator('messages');
        const results = [
          await readLatestMessages(elections, query, electionsBytesMax),
          await readLatestMessages(lastMessages, query, lastMessagesBytesMax),
          await readLatestMessages(failures, withRetries(query), failuresBytesMax),
        ];
        return {
          records: unionOf(results.map(({ records }) => records)),
          isTruncated: results.some(({ isTruncated }) => isTruncated),
        };
      },
      latestMessages: async (query): Promise<LatestLogs> => {
        query.reader.requireOperator('messages');
        const selection = { latest: readNumber(query.fields, 'latest') ?? 0 };
        const read = async (source: Source) => {
          const log = source.client.connected
            ? await readLog(world, source, selection, latestTimeouts)
            : undefined;
          return log === undefined ? [] : [{ name: source.name, log }];
        };
        return { logs: (await Promise.all(context.sources.list().map(read))).flat() };
      },
      incidentMessages: async (query): Promise<IncidentMessages> => {
        query.reader.requireOperator('messages');
        return readCopies(copies, query);
      },
    },
    close: async () => void (await Promise.all([watchTask, copier.close()])),
  };
}

/** Widens a query, because a retry can be later than its first attempt, and go to another server. */
function withRetries(query: Query): Query {
  const { sinceMs, untilMs } = readPeriod(query.fields);
  return { ...query, fields: { id: query.fields.id, sinceMs, untilMs: untilMs && untilMs + retryWindowMs } };
}

function createSink(log: TaggedLog<MessagesHead>): LaneSink {
  return {
    cursor: (source) => log.cursor(source),
    append: (head, body) => {
      const version = blockVersion;
      const kinds = [
        ...new Set(splitLines(body).flatMap((line) => kindNamesOf(parseRecord(line, { version })))),
      ];
      return log.append({ tags: [], kinds, version, ...head }, body);
    },
  };
}

async function readLatestMessages(
  log: TaggedLog<MessagesHead>,
  { fields, signal }: Query,
  bytesMax: number,
): Promise<StoredMessages> {
  const kind = readString(fields, 'kind') ?? '';
  const matches = createFilter(fields);
  const newestFirst: MessageRecord[] = [];
  let bytes = 0;
  // A block has the time at which its messages were saved, which can be long after `untilMs`.
  for await (const block of log.search({ sinceMs: readPeriod(fields).sinceMs, signal })) {
    if (!mayHaveKind(block.head, kind)) continue;
    for (const line of linesOf(block).reverse()) {
      const record = parseRecord(line, block.head);
      if (!matches(record)) continue;
      bytes += Buffer.byteLength(line);
      if (bytes > bytesMax) return { records: newestFirst.reverse(), isTruncated: true };
      newestFirst.push(record);
    }
  }
  return { records: newestFirst.reverse(), isTruncated: false };
}

async function readCopies(log: TaggedLog<CopyHead>, { fields, signal }: Query): Promise<IncidentMessages> {
  const before = readNumber(fields, 'before') ?? Number.POSITIVE_INFINITY;
  const id = readString(fields, 'id') ?? '';
  const matches = createFilter(fields);
  const newestFirst: MessageRecord[] = [];
  const copies: LogCopy[] = [];
  let bytes = 0;
  for await (const block of log.search({ ...readPeriod(fields), signal })) {
    const { component, fromMs, toMs, hasDropped, number } = block.head;
    if (number >= before) continue;
    copies.push({ component, fromMs, toMs, hasDropped });
    bytes += JSON.stringify(copies.at(-1)).length;
    for (const line of linesOf(block).reverse()) {
      const record = line.includes(id) ? parseRecord(line, block.head) : undefined;
      if (record === undefined || !matches(record)) continue;
      bytes += Buffer.byteLength(line);
      newestFirst.push(record);
    }
    if (bytes >= pageBytes) return { records: newestFirst.reverse(), copies, next: number };
  }
  return { records: newestFirst.reverse(), copies };
}

function createFilter(fields: Query['fields']): (record: MessageRecord) => boolean {
  const [from, to, kind, id] = ['from', 'to', 'kind', 'id'].map((name) => readString(fields, name));
  const period = readPeriod(fields);
  return (record) =>
    isInPeriod(record, period) &&
    matchesComponent(record.from, from) &&
    matchesComponent(record.to, to) &&
    hasKind(record, kind) &&
    (id === undefined || hasId(record, id));
}
