/** A Service with ready endpoints must answer at least one request in this time. */
export const outageMaxMs = 10_000;
/**
 * Number of failed requests that a violation needs. If the checker itself was paused or
 * starved, it has sent too few to judge.
 */
const failuresMin = 100;

/**
 * Finds out whether a Service was down although the API listed ready endpoints. The loss of a node or of a
 * kube-proxy does not count as long as requests through another node succeed.
 */
export class OutageDetector {
  /** Monotonic time of the first failed request after the last success. */
  #fromMs: number | undefined;
  #failures = 0;
  #longestMs = 0;

  /** The duration of the longest outage that exceeded the limit, otherwise undefined. */
  get violationMs(): number | undefined {
    return this.#longestMs > outageMaxMs ? this.#longestMs : undefined;
  }

  succeeded(): void {
    this.#fromMs = undefined;
    this.#failures = 0;
  }

  failed(request: { readonly atMs: number; readonly nowMs: number; readonly readyEndpoints: number }): void {
    // Without endpoints, a Service is right to refuse requests.
    if (request.readyEndpoints === 0) {
      this.succeeded();
      return;
    }
    this.#fromMs ??= request.atMs;
    this.#failures += 1;
    if (this.#failures >= failuresMin)
      this.#longestMs = Math.max(this.#longestMs, request.nowMs - this.#fromMs);
  }
}
