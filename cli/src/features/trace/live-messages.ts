import { MessageCounts } from '@kubelab/history/merge-logs';
import type { MessageRecord } from '@kubelab/telemetry';

/**
 * How many receiver-side records to retain per sender. This must cover the messages that a component sent but
 * did not report before it crashed.
 */
const receiverRecordsMax = 1_000;

/**
 * Deduplicates the messages of a live `kubelab trace`, where both sender and receiver report each message.
 * Normally the sender's record is shown. If the sender stops reporting, its last messages are taken from the
 * receivers' records.
 */
export class LiveMessages {
  readonly #senders = new Map<
    string,
    { lastBatch: readonly MessageRecord[]; receiverRecords: MessageRecord[] }
  >();
  /**
   * The records that `takeUnreported` has returned. If the sender was only paused, it reports the same
   * messages later, and those duplicates are dropped.
   */
  readonly #substitutes = new Map<string, MessageCounts>();

  constructor(components: readonly string[]) {
    for (const name of components) this.#senders.set(name, { lastBatch: [], receiverRecords: [] });
  }

  /** Returns the records to show from a batch of `reporter`. */
  select(reporter: string, batch: readonly MessageRecord[]): MessageRecord[] {
    const senderState = this.#senders.get(reporter);
    if (senderState !== undefined && batch.length > 0) senderState.lastBatch = batch;
    return batch.filter((record) => {
      if (record.direction === 'send') return !this.#substitutes.get(reporter)?.remove(record);
      const received = this.#senders.get(record.from)?.receiverRecords;
      if (received === undefined) return true;
      if (received.push(record) > 2 * receiverRecordsMax) received.splice(0, receiverRecordsMax);
      return false;
    });
  }

  /** Returns the messages that arrived from a component after its last report. */
  takeUnreported(name: string): MessageRecord[] {
    const { lastBatch = [], receiverRecords = [] } = this.#senders.get(name) ?? {};
    const reportedCounts = new MessageCounts();
    for (const record of lastBatch) reportedCounts.add(record);
    const [batchStartMs = 0, batchEndMs = 0] = [lastBatch[0]?.timeMs, lastBatch.at(-1)?.timeMs];
    const unreportedRecords = receiverRecords
      .splice(0)
      .filter(
        (record) =>
          record.timeMs >= batchStartMs && !reportedCounts.remove(record) && record.timeMs >= batchEndMs,
      );
    const substitutes = new MessageCounts();
    for (const record of unreportedRecords) substitutes.add(record);
    this.#substitutes.set(name, substitutes);
    return unreportedRecords;
  }
}
