import type { Clock } from '@kubelab/world';

const windowMs = 10_000;

/**
 * Sums a simulated container's CPU time in fixed windows. Reading has no side effects, so the dashboard
 * cannot affect the simulation.
 */
export class CpuMeter {
  readonly #clock: Clock;
  readonly #cpuMsByWindow = new Map<number, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(cpuMs: number): void {
    const currentWindow = this.#currentWindowIndex();
    this.#cpuMsByWindow.set(currentWindow, (this.#cpuMsByWindow.get(currentWindow) ?? 0) + cpuMs);
    for (const window of this.#cpuMsByWindow.keys())
      if (window < currentWindow - 1) this.#cpuMsByWindow.delete(window);
  }

  /** The usage in the last complete window. */
  get cores(): number {
    return (this.#cpuMsByWindow.get(this.#currentWindowIndex() - 1) ?? 0) / windowMs;
  }

  #currentWindowIndex(): number {
    return Math.floor(this.#clock.monotonicMs() / windowMs);
  }
}
