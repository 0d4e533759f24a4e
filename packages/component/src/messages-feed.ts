// Provides a component's recorded network messages to the `debug.messages` RPC, as a one-time log or as a
// live feed.

import {
  type MessageCollector,
  type MessageListener,
  type MessageLog,
  matchesKind,
} from '@kubelab/telemetry';
import { type CapturedRecord, ContentBudget, retentionRankOf } from '@kubelab/telemetry/contents';
import { isRecord, propertiesOf } from '@kubelab/world/helpers';
import { journalMethod } from './journal-service.js';
import type { Feed } from './stream-feed.js';

/** Messages of the debug service itself are omitted. */
const monitoringMethods = new Set([
  'debug.messages',
  'debug.status',
  'debug.ready',
  'debug.spans.follow',
  'debug.raft',
  journalMethod,
]);

const batchMsMax = 1_000;
/** The backlog has this many routine messages, such as heartbeats, for each sender and receiver. */
const routineBacklogMax = 10;

const isClusterTraffic = ({ kind }: CapturedRecord) => !monitoringMethods.has(kind.split(' ', 1)[0] ?? '');

/**
 * The response to `debug.messages { asLog: true, kind?, since? }`. With `kind`, the log contains the messages
 * of that kind, plus the records needed to correlate connections across components. It also keeps one message
 * of every other kind per sender and receiver, so that the reader can suggest other kinds.
 */
export function messageLog(messages: MessageCollector, kind: string, sinceMs: number): MessageLog {
  const log = messages.readLog();
  const seenRoutes = new Set<string>();
  const records = log.records.filter((record) => {
    if (record.timeMs < sinceMs) return false;
    if (matchesKind(record.kind, kind) || record.hop !== undefined || record.source !== undefined)
      return true;
    const routeKey = `${record.from} ${record.to} ${record.kind}`;
    // Only the first record of each route is kept.
    return !seenRoutes.has(routeKey) && seenRoutes.add(routeKey);
  });
  return { ...log, records: records.filter(isClusterTraffic) };
}

/**
 * The feed of `debug.messages`. With `{ contentsOf: NAMES }` in the request, new records have a `content`.
 * NAMES lists the components that the reader follows. A message from one of those components is decoded only
 * by its sender, to avoid duplicate work. Contents are sent only to this reader, and are not stored.
 *
 * A reader can lower its cost: `{ exceptFrom: NAMES }` omits the messages received from those components, `{
 * backlogMax }` limits the past messages of each sender, receiver and rank, and `{ batchMs }` is as in
 * `Feed`.
 */
export function messagesFeed(
  messages: MessageCollector,
  sinceMs: number,
  head: unknown,
): Feed<CapturedRecord> {
  const followedComponents =
    isRecord(head) && Array.isArray(head.contentsOf) ? new Set(head.contentsOf) : undefined;
  const contentBudget = new ContentBudget();
  const { exceptFrom, backlogMax, batchMs } = propertiesOf(head);
  const omittedSenders = new Set(Array.isArray(exceptFrom) ? exceptFrom : []);
  const isWanted = (record: CapturedRecord) =>
    (record.direction === 'send' || !omittedSenders.has(record.from)) && isClusterTraffic(record);
  const backlog = messages.recent().filter((record) => record.timeMs > sinceMs && isWanted(record));
  return {
    recentRecords: typeof backlogMax === 'number' ? limitBacklog(backlog, backlogMax) : backlog,
    batchMs: typeof batchMs === 'number' && batchMs >= 1 ? Math.min(batchMs, batchMsMax) : undefined,
    subscribe: (listener) => {
      const onMessage: MessageListener = (record, readContent) => {
        if (!isWanted(record)) return;
        const includesContent =
          followedComponents !== undefined &&
          (record.direction === 'send' || !followedComponents.has(record.from));
        listener(
          includesContent ? { content: contentBudget.capture(record, readContent), ...record } : record,
        );
      };
      const unsubscribe = messages.follow(onMessage, { wantsContents: followedComponents !== undefined });
      messages.watchers.add(listener);
      return () => {
        messages.watchers.delete(listener);
        unsubscribe();
      };
    },
    serialize: (record) =>
      Object.fromEntries(Object.entries(record).filter(([, value]) => value !== undefined)),
    onDrained: () => contentBudget.refill(),
  };
}

/**
 * Keeps the latest records. Hops and DNS queries are all kept, because readers join them into connections.
 */
function limitBacklog(records: readonly CapturedRecord[], countMax: number): CapturedRecord[] {
  const counts = new Map<string, number>();
  const isKept = (record: CapturedRecord) => {
    if (record.hop !== undefined || record.source !== undefined) return true;
    const rank = retentionRankOf(record);
    const key = `${record.from}>${record.to} ${rank}`;
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count <= (rank === 'routine' ? Math.min(countMax, routineBacklogMax) : countMax);
  };
  return records.toReversed().filter(isKept).reverse();
}
