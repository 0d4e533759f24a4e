import type { UpstreamResponse } from '../wire/upstream-response.js';

/** The same cache limits as in kubeadm's CoreDNS: 30 s, and 5 s for responses without records. */
const cacheTtlMsMax = 30_000;
const negativeTtlMsMax = 5_000;
const entriesMax = 2_000;
const bytesMax = 2 * 2 ** 20;

interface Entry {
  readonly answer: UpstreamResponse;
  readonly storedAtMs: number;
  readonly expiresAtMs: number;
}

/** Caches upstream responses for their TTL. When it is full, the least recently used ones are dropped. */
export class ResponseCache {
  readonly #entries = new Map<string, Entry>();
  #totalBytes = 0;

  get(
    key: string,
    nowMs: number,
  ): { readonly answer: UpstreamResponse; readonly ageSeconds: number } | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#drop(key, entry);
    // An entry that has not expired is inserted again, which marks it as the most recently used.
    if (nowMs >= entry.expiresAtMs) return undefined;
    this.#put(key, entry);
    return { answer: entry.answer, ageSeconds: Math.floor((nowMs - entry.storedAtMs) / 1_000) };
  }

  /** Caches only complete responses with the rcode NOERROR (0) or NXDOMAIN (3). */
  add(key: string, answer: UpstreamResponse, nowMs: number): void {
    const { rcode, isTruncated, ttlSeconds = 0 } = answer;
    if (isTruncated || (rcode !== 0 && rcode !== 3)) return;
    // Offset 6 of the DNS header holds the number of answer records.
    const isNegative = rcode === 3 || answer.message.readUInt16BE(6) === 0;
    const cacheTtlMs = Math.min(ttlSeconds * 1_000, isNegative ? negativeTtlMsMax : cacheTtlMsMax);
    if (cacheTtlMs === 0) return;
    const existingEntry = this.#entries.get(key);
    if (existingEntry !== undefined) this.#drop(key, existingEntry);
    this.#put(key, { answer, storedAtMs: nowMs, expiresAtMs: nowMs + cacheTtlMs });
    for (const [oldestKey, entry] of this.#entries) {
      if (this.#entries.size <= entriesMax && this.#totalBytes <= bytesMax) break;
      this.#drop(oldestKey, entry);
    }
  }

  #put(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    this.#totalBytes += entry.answer.message.length;
  }

  #drop(key: string, entry: Entry): void {
    this.#entries.delete(key);
    this.#totalBytes -= entry.answer.message.length;
  }
}
