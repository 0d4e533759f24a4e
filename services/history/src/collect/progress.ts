import type { Lane } from '@kubelab/telemetry';

/** Tracks how far the history service lags in storing the records that components send. */
export class CollectionProgress {
  /** For each component whose batch is being stored, the time from which its records may still be missing. */
  readonly #waitingSinceMs = new Map<string, number>();
  readonly #listeners: ((lane: Lane, fromMs: number) => void)[] = [];

  /** The time of the oldest record that is known to be waiting. Infinite if there is none. */
  oldestPendingAtMs(): number {
    return Math.min(...this.#waitingSinceMs.values());
  }

  markWaiting(source: string, sinceMs: number): void {
    this.#waitingSinceMs.set(source, sinceMs);
  }

  markIdle(source: string): void {
    this.#waitingSinceMs.delete(source);
  }

  /**
   * After each batch is stored, `listener` gets its lane (kind of record) and the time of its earliest
   * record.
   */
  onStored(listener: (lane: Lane, fromMs: number) => void): void {
    this.#listeners.push(listener);
  }

  reportStored(lane: Lane, fromMs: number): void {
    for (const listener of this.#listeners) listener(lane, fromMs);
  }
}
