import { describeAttempts, sortByTime } from '@kubelab/history/traffic';
import type { MessageRecord } from '@kubelab/telemetry';
import { ConnectionJoiner } from '@kubelab/telemetry/connections';
import { type Attempts, RetryTracker } from '@kubelab/telemetry/contents';
import { unrecordedConnectionsHint } from '../../features/trace/connection-filter.js';
import type { TraceFilter } from '../../features/trace/message-filter.js';
import { isTraffic } from '../../features/trace/pod-traffic.js';
import { isSelected } from '../../features/trace/record-filter.js';
import { RoutineMessages } from '../../features/trace/routine-messages.js';
import { SeenMessageKinds } from '../../features/trace/seen-message-kinds.js';
import type { CommandHost } from '../../host/command-host.js';
import { BodyPrinter, formatJson, formatRow } from './message-lines.js';

/**
 * How long records are buffered, so that records from different components can be printed in timestamp order.
 */
export const reorderWindowMs = 150;
/**
 * With `--bodies`, a request is buffered this long so that it can be printed with its response. If the
 * response arrives later, the request is printed again.
 */
const responseWaitMs = 600;
const pendingMax = 50_000;

/**
 * Produces the output of `kubelab trace --follow`. Sorts the message records of all components by time and
 * prints those that match the filter, up to its limit.
 */
export class TraceMerger {
  readonly #host: Pick<CommandHost, 'world' | 'terminal'>;
  readonly #filter: TraceFilter;
  readonly #onLimitReached: () => void;
  readonly #seenMessages = new SeenMessageKinds();
  readonly #routineFilter = new RoutineMessages();
  readonly #bodyPrinter = new BodyPrinter();
  readonly #connectionJoiner = new ConnectionJoiner();
  readonly #retries = new RetryTracker();
  #pendingRecords: MessageRecord[] = [];
  #printedCount = 0;
  /**
   * Whether a message matched the filter, but was not printed because it is routine traffic, such as a
   * heartbeat.
   */
  #hasHiddenMatch = false;
  #lastHint = '';

  constructor(
    host: Pick<CommandHost, 'world' | 'terminal'>,
    filter: TraceFilter,
    onLimitReached: () => void = () => undefined,
  ) {
    this.#host = host;
    this.#filter = filter;
    this.#onLimitReached = onLimitReached;
  }

  add(record: MessageRecord): void {
    if (!isTraffic(record)) this.#seenMessages.add(record);
    this.#routineFilter.observe(record);
    // The joiner takes the records of a proxied connection's hops, and `flush` later gets them as one record.
    if (this.#connectionJoiner.add(record, this.#host.world.clock.monotonicMs())) return;
    this.#pendingRecords.push(this.#filter.bodies ? this.#bodyPrinter.add(record) : record);
    if (this.#pendingRecords.length > pendingMax) this.flush(true);
  }

  explainNoOutput(): void {
    if (this.#filter.limit === 0 || this.#printedCount > 0) return;
    const isVisible = (record: MessageRecord) =>
      isSelected(record, this.#filter) && !this.#routineFilter.hides(record, this.#filter);
    if (this.#pendingRecords.some(isVisible)) return;
    const hint = this.#noOutputHint();
    if (hint !== this.#lastHint) this.#host.terminal.progress(hint);
    this.#lastHint = hint;
  }

  #noOutputHint(): string {
    if (this.#filter.failed) return 'no failure yet';
    if (this.#filter.about?.kind.kind === 'Service') return `no connection yet. ${unrecordedConnectionsHint}`;
    if (this.#hasHiddenMatch) return 'no other messages yet';
    return `no message matches yet; ${this.#seenMessages.hint(this.#filter)}`;
  }

  flush(flushesAll: boolean): void {
    const { clock } = this.#host.world;
    for (const record of this.#connectionJoiner.take(
      flushesAll ? Number.POSITIVE_INFINITY : clock.monotonicMs(),
    ))
      this.#pendingRecords.push(record);
    const cutoffMs = flushesAll
      ? Number.POSITIVE_INFINITY
      : clock.nowMs() - (this.#filter.bodies ? responseWaitMs : reorderWindowMs);
    const dueRecords = sortByTime(this.#pendingRecords.filter((record) => record.timeMs <= cutoffMs));
    this.#pendingRecords = this.#pendingRecords.filter((record) => record.timeMs > cutoffMs);
    for (const record of dueRecords) {
      const attempts = this.#retries.add(record);
      if (!isSelected(record, this.#filter, attempts)) continue;
      if (this.#routineFilter.hides(record, this.#filter, attempts !== undefined))
        this.#hasHiddenMatch = true;
      else this.#print(record, attempts);
    }
  }

  #print(record: MessageRecord, attempts: Attempts | undefined): void {
    const { terminal } = this.#host;
    const { output, limit = Number.POSITIVE_INFINITY } = this.#filter;
    if (this.#printedCount >= limit) return;
    const row = { timeMs: record.timeMs, record, count: 1, note: describeAttempts(record, attempts) };
    const lines =
      this.#bodyPrinter.formatMessage(terminal, record, output) ??
      (output === 'json' ? [formatJson(record, attempts)] : formatRow(terminal, row));
    if (lines.length === 0) return;
    for (const line of lines) terminal.print(line);
    this.#printedCount += 1;
    if (this.#printedCount === limit) this.#onLimitReached();
  }
}
