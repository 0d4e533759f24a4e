import type { Traffic } from '../diagnosis/contract.js';
import type { ConnectionRecord } from './connection-series.js';

/** A run of failures is over if a connection succeeds this long after the last one. */
const overMs = 3_000;
/** kube-proxies need a moment to follow a change. Failures until then say nothing about the new state. */
const followMs = 500;
/** Limit of Services. The one that was used least recently is forgotten. */
const servicesMax = 10_000;

interface Entry extends Traffic {
  readonly changedMs?: number;
  /** Unlike `failures`, this stays. */
  readonly failedMs?: number | undefined;
}

/** Sums up the latest connections of each Service. */
export class RecentTraffic {
  readonly #entries = new Map<string, Entry>();

  of(service: string): Entry {
    return this.#entries.get(service) ?? {};
  }

  add({
    service,
    toMs,
    succeeded,
    failed,
    denied = 0,
    failedFromMs = 0,
    failedToMs = 0,
  }: ConnectionRecord): void {
    const entry = this.of(service);
    let { failures, succeededMs } = entry;
    if (succeeded > 0) succeededMs = Math.max(succeededMs ?? 0, toMs);
    if (failedToMs > (entry.changedMs ?? 0) + followMs)
      failures = {
        count: failed + (failures?.count ?? 0),
        denied: denied + (failures?.denied ?? 0),
        fromMs: failures?.fromMs ?? failedFromMs,
        toMs: Math.max(failedToMs, failures?.toMs ?? 0),
      };
    else if (succeeded > 0 && toMs > (failures?.toMs ?? 0) + overMs) failures = undefined;
    this.#entries.delete(service);
    this.#entries.set(service, {
      ...entry,
      failures,
      succeededMs,
      failedMs: Math.max(failedToMs, entry.failedMs ?? 0),
    });
    const [oldest = ''] = this.#entries.keys();
    if (this.#entries.size > servicesMax) this.#entries.delete(oldest);
  }

  /** Something has changed that may mend the Service, so its failures are counted anew. */
  reset(service: string, changedMs: number): void {
    if (this.#entries.has(service))
      this.#entries.set(service, { ...this.of(service), failures: undefined, changedMs });
  }

  forget(service: string): void {
    this.#entries.delete(service);
  }
}
