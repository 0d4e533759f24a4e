import type { Probe } from '@kubelab/api';

/** Applies a probe's successThreshold and failureThreshold by counting consecutive results. */
export class ProbeCounter {
  readonly #probe: Probe;
  #consecutiveCount = 0;
  #lastResult: boolean | undefined;
  /** Whether the probe is passing. Undefined until a threshold is first reached. */
  isPassing: boolean | undefined;

  constructor(probe: Probe, verdict?: boolean) {
    this.isPassing = verdict;
    this.#probe = probe;
  }

  record(succeeded: boolean): void {
    this.#consecutiveCount = this.#lastResult === succeeded ? this.#consecutiveCount + 1 : 1;
    this.#lastResult = succeeded;
    const threshold = succeeded ? (this.#probe.successThreshold ?? 1) : (this.#probe.failureThreshold ?? 3);
    if (this.#consecutiveCount >= threshold) this.isPassing = succeeded;
  }
}
