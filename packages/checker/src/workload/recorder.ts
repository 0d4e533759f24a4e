import type { RangeResponse, ResponseHeader } from '@kubelab/store';
import {
  type AcknowledgedWrite,
  type HistoryEntry,
  type LeaseRecord,
  MonotonicReads,
  type RegisterOperation,
  type RevisionEntry,
  type RevisionRead,
  type SetOperation,
  type TxnOperation,
  type WatchRecord,
} from '../checker/index.js';

const decoder = new TextDecoder();

/**
 * Records the operations of all workload clients and the store's responses. `checkHistory` then checks this
 * history for consistency.
 */
export class Recorder {
  readonly registerHistory: HistoryEntry<RegisterOperation>[] = [];
  readonly setHistory: HistoryEntry<SetOperation>[] = [];
  readonly txnHistory: HistoryEntry<TxnOperation>[] = [];
  readonly revisions: RevisionEntry[] = [];
  readonly writes: AcknowledgedWrite[] = [];
  readonly reads: RevisionRead[] = [];
  readonly leases: LeaseRecord[] = [];
  readonly watches: WatchRecord[] = [];
  /** The highest revision for which a compaction was requested. */
  compactedTo = 0;
  /** The first violation that a client recognized without the rest of the history. */
  violation: { readonly property: string; readonly message: string } | undefined;
  /**
   * How many calls completed, may have been executed without a response (`unknownCount`), or were certainly
   * not executed (`refusedCount`).
   */
  completedCount = 0;
  unknownCount = 0;
  refusedCount = 0;
  readonly #monotonicReads = new MonotonicReads();

  recordViolation(property: string, message: string): void {
    this.violation ??= { property, message };
  }

  /**
   * Records a range read. If `session`, the ID of the responding member process, is known, also checks that
   * the client's revisions from that process never decrease.
   */
  recordRead(
    client: string,
    matchesKey: (key: string) => boolean,
    response: RangeResponse,
    session: string | undefined,
  ): void {
    const found = response.kvs.map((kv) => ({
      key: decoder.decode(kv.key),
      value: decoder.decode(kv.value),
      modRevision: kv.modRevision,
    }));
    const { revision } = response.header;
    this.reads.push({ client, matchesKey, revision, found });
    if (session === undefined) return;
    const violation = this.#monotonicReads.check(`${client} at ${session}`, revision);
    if (violation !== undefined) this.recordViolation('monotonic reads', violation);
  }

  /** Records the revision in the response of a linearizable operation. */
  recordRevision(
    client: string,
    description: string,
    times: { calledAtMs: number; returnedAtMs: number },
    header: ResponseHeader,
    changedStore: boolean,
  ): void {
    this.revisions.push({ client, description, ...times, revision: header.revision, changedStore });
  }
}
