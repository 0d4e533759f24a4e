import type { Clock } from '@kubelab/world';

const windowMs = 10_000;

/**
 * Sums a simulated container's CPU time in fixed windows. Reading has no side effects, so the dashboard
 * cannot affect the simulation.
 */
export class CpuMeter {
  readonly #clock: Clock;
  readonly #usedMs = new Map<number, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(cpuMs: number): void {
    const currentWindow = this.#window();
    this.#usedMs.set(currentWindow, (this.#usedMs.get(currentWindow) ?? 0) + cpuMs);
    for (const window of this.#usedMs.keys()) if (window < currentWindow - 1) this.#usedMs.delete(window);
  }

  /** The usage in the last complete window. */
  get cores(): number {
    return (this.#usedMs.get(this.#window() - 1) ?? 0) / windowMs;
  }

  #window(): number {
    return Math.floor(this.#clock.monotonicMs() / windowMs);
  }
}
