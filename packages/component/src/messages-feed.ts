// Provides a component's recorded network messages to the `debug.messages` RPC, as a one-time log or as a
// live feed.

import {
  type MessageCollector,
  type MessageListener,
  type MessageLog,
  matchesKind,
} from '@kubelab/telemetry';
import { type CapturedRecord, ContentBudget } from '@kubelab/telemetry/contents';
import { isRecord } from '@kubelab/world/helpers';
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
 */
export function messagesFeed(
  messages: MessageCollector,
  sinceMs: number,
  head: unknown,
): Feed<CapturedRecord> {
  const followedComponents =
    isRecord(head) && Array.isArray(head.contentsOf) ? new Set(head.contentsOf) : undefined;
  const contentBudget = new ContentBudget();
  return {
    recentRecords: messages.recent().filter((record) => record.timeMs > sinceMs && isClusterTraffic(record)),
    subscribe: (listener) => {
      const onMessage: MessageListener = (record, readContent) => {
        if (!isClusterTraffic(record)) return;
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
