import type { MessageRecord } from '@kubelab/telemetry';
import { ConnectionJoiner } from '@kubelab/telemetry/connections';
import { connectionMatches, unrecordedConnectionsHint } from '../../features/trace/connection-filter.js';
import { matchesFilter, type TraceFilter } from '../../features/trace/message-filter.js';
import { isTraffic } from '../../features/trace/pod-traffic.js';
import { RoutineMessages, routineDescription } from '../../features/trace/routine-messages.js';
import { SeenMessageKinds } from '../../features/trace/seen-message-kinds.js';
import type { CommandHost } from '../../host/command-host.js';
import { BodyPrinter, formatRecord } from './message-lines.js';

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
const dayMs = 86_400_000;

/**
 * Produces the output of `kubelab trace`. Sorts the message records of all components by time and prints
 * those that match the filter. With a limit, prints the first matches when following, otherwise the latest
 * stored ones.
 */
export class TraceMerger {
  readonly #host: Pick<CommandHost, 'world' | 'terminal'>;
  readonly #filter: TraceFilter;
  readonly #onLimitReached: () => void;
  readonly #seenMessages = new SeenMessageKinds();
  readonly #routineFilter = new RoutineMessages();
  readonly #bodyPrinter = new BodyPrinter();
  readonly #connectionJoiner = new ConnectionJoiner();
  #pendingRecords: MessageRecord[] = [];
  #printedCount = 0;
  /**
   * Whether a message matched the filter, but was not printed because it is routine traffic, such as a
   * heartbeat.
   */
  #hasHiddenMatch = false;
  #lastHint = '';
  /** The time of the first printed message if the limit has cut off earlier messages, otherwise 0. */
  shownSinceMs = 0;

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
    // A traffic record describes a flow between pods. It is matched without the filter's object, `about`.
    if (isTraffic(record)) {
      if (matchesFilter(record, { ...this.#filter, about: undefined })) this.#pendingRecords.push(record);
      return;
    }
    this.#seenMessages.add(record);
    this.#routineFilter.observe(record);
    // The joiner takes the records of a proxied connection's hops, and `flush` later gets them as one record.
    if (this.#connectionJoiner.add(record, this.#host.world.clock.monotonicMs())) return;
    const storedRecord = this.#filter.bodies ? this.#bodyPrinter.add(record) : record;
    if (matchesFilter(record, this.#filter)) this.#pendingRecords.push(storedRecord);
    // Without `follow`, the components' own limits bound the number of records.
    if (this.#filter.follow && this.#pendingRecords.length > pendingMax) this.flush(true);
  }

  explainNoOutput(): void {
    if (this.#filter.limit === 0) return;
    if (this.#printedCount > 0 || this.#pendingRecords.some((record) => this.#isVisible(record))) return;
    const hint = this.#noOutputHint();
    if (hint !== this.#lastHint) this.#host.terminal.progress(hint);
    this.#lastHint = hint;
  }

  #noOutputHint(): string {
    const { follow, about } = this.#filter;
    if (about?.kind.kind === 'Service')
      return `no connection${follow ? ' yet' : ''}. ${unrecordedConnectionsHint}`;
    if (this.#hasHiddenMatch || this.#pendingRecords.length > 0)
      return follow ? 'no other messages yet' : `there were only ${routineDescription}; --all shows them`;
    return `no message matches${follow ? ' yet' : ''}; ${this.#seenMessages.hint(this.#filter)}`;
  }

  /** Returns a date prefix for a stored message that is not from today. */
  #datePrefix({ timeMs }: MessageRecord): string {
    const isToday = Math.floor(timeMs / dayMs) === Math.floor(this.#host.world.clock.nowMs() / dayMs);
    return isToday || this.#filter.follow ? '' : `${new Date(timeMs).toISOString().slice(0, 10)} `;
  }

  #isVisible(record: MessageRecord): boolean {
    return isTraffic(record) || !this.#routineFilter.hides(record, this.#filter);
  }

  /** With a limit and without `follow`, printing waits for the end, when the latest records are known. */
  get #wantsLatest(): boolean {
    return !this.#filter.follow && this.#filter.limit !== undefined;
  }

  flush(flushesAll: boolean): void {
    const nowMs = flushesAll ? Number.POSITIVE_INFINITY : this.#host.world.clock.monotonicMs();
    for (const record of this.#connectionJoiner.take(nowMs))
      if (connectionMatches(record, this.#filter)) this.#pendingRecords.push(record);
    if (this.#wantsLatest) {
      if (!flushesAll) return;
      this.#pendingRecords = sortByTime(
        this.#pendingRecords.filter((record) => this.#isVisible(record)),
      ).slice(-(this.#filter.limit ?? 0));
      if (this.#pendingRecords.length === this.#filter.limit)
        this.shownSinceMs = this.#pendingRecords[0]?.timeMs ?? 0;
    }
    const cutoffMs = flushesAll
      ? Number.POSITIVE_INFINITY
      : this.#host.world.clock.nowMs() - (this.#filter.bodies ? responseWaitMs : reorderWindowMs);
    const dueRecords = sortByTime(this.#pendingRecords.filter((record) => record.timeMs <= cutoffMs));
    this.#pendingRecords = this.#pendingRecords.filter((record) => record.timeMs > cutoffMs);
    const visibleRecords = dueRecords.filter((record) => this.#isVisible(record));
    this.#hasHiddenMatch ||= visibleRecords.length < dueRecords.length;
    for (const record of visibleRecords) {
      if (this.#printedCount >= (this.#filter.limit ?? Number.POSITIVE_INFINITY)) return;
      const { terminal } = this.#host;
      const { output } = this.#filter;
      const lines = this.#bodyPrinter.formatMessage(terminal, record, output) ?? [
        output === 'json'
          ? JSON.stringify(record)
          : this.#datePrefix(record) + formatRecord(terminal, record),
      ];
      if (lines.length === 0) continue;
      for (const line of lines) terminal.print(line);
      this.#printedCount += 1;
      if (this.#printedCount === this.#filter.limit) this.#onLimitReached();
    }
  }
}

function sortByTime(records: readonly MessageRecord[]): MessageRecord[] {
  return [...records].sort((a, b) => a.timeMs - b.timeMs);
}
