/** Limit of recorded failures. */
const failuresMax = 20_000;

/**
 * Records when requests to kubelab's test Service failed, so that a fault report can count the failures
 * during the fault. Times are monotonic. Beyond `failuresMax` entries, the oldest are dropped.
 */
export class FailureLog {
  #failureTimesMs: number[] = [];

  add(atMs: number): void {
    this.#failureTimesMs.push(atMs);
    if (this.#failureTimesMs.length > failuresMax)
      this.#failureTimesMs = this.#failureTimesMs.slice(failuresMax / 10);
  }

  count(fromMs: number, toMs: number): number {
    return this.#failureTimesMs.filter((atMs) => atMs >= fromMs && atMs <= toMs).length;
  }
}
