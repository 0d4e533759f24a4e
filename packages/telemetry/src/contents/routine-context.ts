import type { MessageRecord, RaftFields } from '../messages/contract.js';
import { isObserverMessage, isRoutineMessage } from './message-ranks.js';

const replicationTypes: ReadonlySet<RaftFields['type']> = new Set([
  'AppendEntries',
  'AppendEntriesReply',
  'Commit',
]);
/** A Raft replication message within this time of a write is attributed to that write. */
export const bucketWidthMs = 100;
/** Limit of remembered time buckets. With a write in each of them, this is a quarter of an hour. */
const bucketsMax = 10_000;

/**
 * Recognizes the messages that even an idle cluster sends constantly, which `kubelab trace` hides by default.
 * Raft's replies and commits do not name their writes, so replication counts as routine if there was a
 * routine write at about the same time, and no non-routine write. In the same way, reads of the store are
 * attributed to kubelab's own requests.
 */
export class RoutineContext {
  readonly #routineWrites = new TimeBuckets();
  readonly #nonRoutineWrites = new TimeBuckets();
  readonly #observerReads = new TimeBuckets();
  readonly #nonRoutineReads = new TimeBuckets();

  /** Call this for every message before isRoutine() gets any message from about the same time. */
  observe(record: MessageRecord): void {
    if (isRead(record)) {
      if (isObserverMessage(record)) this.#observerReads.add(record.timeMs);
      else if (!isStoreRead(record) && !this.isRoutine(record)) this.#nonRoutineReads.add(record.timeMs);
    }
    if (record.method !== 'store.txn' || (record.outcome ?? 'ok') !== 'ok') return;
    this.observeWrite(record);
  }

  /** For a message that names the keys of a write. */
  observeWrite(record: MessageRecord): void {
    (isRoutineMessage(record) ? this.#routineWrites : this.#nonRoutineWrites).add(record.timeMs);
  }

  /**
   * Extends `isRoutineMessage`, which judges a message on its own, by also considering the reads and writes
   * from about the same time.
   */
  isRoutine(record: MessageRecord): boolean {
    const { raft, dns, timeMs } = record;
    if (isRoutineMessage(record)) return true;
    // Empty AAAA answers are routine: resolvers query both families, and most names have only one.
    if (dns?.type === 'AAAA' && dns.result === 'NODATA') return true;
    if (isStoreRead(record) && !isObserverMessage(record))
      return this.#observerReads.hasTimeNear(timeMs) && !this.#nonRoutineReads.hasTimeNear(timeMs);
    return (
      raft !== undefined &&
      replicationTypes.has(raft.type) &&
      this.#routineWrites.hasTimeNear(timeMs) &&
      !this.#nonRoutineWrites.hasTimeNear(timeMs)
    );
  }
}

export function isRead({ api, method }: MessageRecord): boolean {
  return api?.httpMethod === 'GET' || method === 'store.range';
}

/** Recognizes the reads that apiservers and etcd members make to serve a request. */
function isStoreRead({ method, raft }: MessageRecord): boolean {
  return method === 'store.range' || raft?.type === 'ReadIndex' || raft?.type === 'ReadIndexReply';
}

/** A set of times with a resolution of `bucketWidthMs`. */
class TimeBuckets {
  readonly #buckets = new Set<number>();

  add(timeMs: number): void {
    this.#buckets.add(Math.floor(timeMs / bucketWidthMs));
    const [oldest] = this.#buckets;
    if (this.#buckets.size > bucketsMax && oldest !== undefined) this.#buckets.delete(oldest);
  }

  hasTimeNear(timeMs: number): boolean {
    const bucket = Math.floor(timeMs / bucketWidthMs);
    return [bucket - 1, bucket, bucket + 1].some((nearby) => this.#buckets.has(nearby));
  }
}
