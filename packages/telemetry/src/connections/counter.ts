import type { Timer, Timers } from '@kubelab/world';
import type { Journal } from '../journal.js';

const periodMs = 1_000;

/** `denied`: a NetworkPolicy forbids the connection. It counts as failed, too. */
export type CountedOutcome = 'succeeded' | 'failed' | 'denied';

/** The totals for one Service port in one period. packages/history reads them as a ConnectionCount. */
interface PortCount {
  fromMs: number;
  toMs: number;
  succeeded: number;
  failed: number;
  denied?: number;
  failedFromMs?: number;
  failedToMs?: number;
}

/**
 * Counts new connections to Services by outcome, for the history service. Once a second, it writes a
 * `connections` line to the journal (the queue that the history service reads) for each Service port that was
 * used. No timer runs while there are no connections.
 */
export class ConnectionCounter {
  readonly #timers: Timers;
  readonly #journal: Journal;
  readonly #counts = new Map<string, PortCount>();
  #timer: Timer | undefined;

  constructor(timers: Timers, journal: Journal) {
    this.#timers = timers;
    this.#journal = journal;
  }

  /** Counts one connection to a Service port, given as `NAMESPACE/SERVICE` or `NAMESPACE/SERVICE:PORT`. */
  add(servicePort: string, outcome: CountedOutcome, openedAtMs: number): void {
    if (!this.#journal.isEnabled) return;
    let count = this.#counts.get(servicePort);
    if (count === undefined) {
      count = { fromMs: openedAtMs, toMs: openedAtMs, succeeded: 0, failed: 0 };
      this.#counts.set(servicePort, count);
      this.#timer ??= this.#timers.setTimeout(() => this.flush(), periodMs);
    }
    count.fromMs = Math.min(count.fromMs, openedAtMs);
    count.toMs = Math.max(count.toMs, openedAtMs);
    if (outcome === 'succeeded') {
      count.succeeded += 1;
      return;
    }
    count.failed += 1;
    if (outcome === 'denied') count.denied = (count.denied ?? 0) + 1;
    count.failedFromMs = Math.min(count.failedFromMs ?? openedAtMs, openedAtMs);
    count.failedToMs = Math.max(count.failedToMs ?? openedAtMs, openedAtMs);
  }

  /** Reports the counts so far. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const [key, count] of this.#counts) {
      const [service, port] = key.split(':');
      this.#journal.add('connections', JSON.stringify({ service, port: port || undefined, ...count }));
    }
    this.#counts.clear();
  }
}
