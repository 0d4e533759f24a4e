import type { MessageLog } from '../contract.js';
import type { MessageRecord } from '../messages/contract.js';
import { isObserverMessage } from './message-ranks.js';
import { RetryTracker } from './outcomes.js';
import { bucketWidthMs, isRead, RoutineContext } from './routine-context.js';

/** A message is judged by those up to this long before it. */
const contextMs = 2 * bucketWidthMs;

/**
 * Reduces a component's log to what `kubelab trace --limit` needs: the latest `count` messages that the
 * component cannot recognize as routine, and the messages by which the reader recognizes more.
 */
export function latestMessages(log: MessageLog, count: number): MessageLog {
  const [routine, retries] = [new RoutineContext(), new RetryTracker()];
  for (const record of log.records) {
    routine.observe(record);
    // A follower learns of a write only from the leader.
    if (record.raft?.type !== 'AppendEntries') continue;
    for (const { key } of record.carried ?? []) routine.observeWrite({ ...record, store: { keys: [key] } });
  }
  const notable = log.records.filter(
    (record) =>
      (retries.add(record) !== undefined || !routine.isRoutine(record)) && !isObserverMessage(record),
  );
  const cutMs = notable.length > count ? notable.at(-count)?.timeMs : undefined;
  const sinceMs = Math.max(log.sinceMs, (cutMs ?? 0) - contextMs);
  const observerReads = new Map<number, MessageRecord>();
  for (const record of log.records)
    if (isRead(record) && isObserverMessage(record))
      observerReads.set(Math.floor(record.timeMs / bucketWidthMs), record);
  const kept = new Set([...notable, ...observerReads.values()]);
  const records = log.records.filter((record) => record.timeMs >= sinceMs && kept.has(record));
  return { records, sinceMs, hasDropped: log.hasDropped, ...(cutMs !== undefined && { cutMs }) };
}
