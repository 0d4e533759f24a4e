import type { Timer, World } from '@kubelab/world';
import { limits } from './limits.js';

/** A single timer for the earliest of many deadlines. It is not reset when a request finishes in time. */
export class DeadlineTimer {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #expire: (nowMs: number) => number;
  #timer: Timer | undefined;
  #dueAtMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  /** `expire` ends everything that is overdue, and returns the earliest remaining deadline, or infinity. */
  constructor(world: Pick<World, 'clock' | 'timers'>, expire: (nowMs: number) => number) {
    this.#world = world;
    this.#expire = expire;
  }

  register(deadlineAtMs: number): void {
    if (this.#isStopped || deadlineAtMs >= this.#dueAtMs) return;
    const { timers, clock } = this.#world;
    this.#timer?.cancel();
    this.#dueAtMs = deadlineAtMs;
    const delayMs = Math.max(limits.sweepIntervalMs, deadlineAtMs - clock.monotonicMs() + 1);
    this.#timer = timers.setTimeout(() => {
      this.#dueAtMs = Number.POSITIVE_INFINITY;
      this.register(this.#expire(clock.monotonicMs()));
    }, delayMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
