import type { Timer, World } from '@kubelab/world';

/**
 * The wheel's resolution. Callbacks may run up to one tick late, which is precise enough for hollow nodes.
 */
const tickMs = 100;

export interface WheelEntry {
  /** Prevents the entry from running. Idempotent. */
  cancel(): void;
}

/**
 * Runs many delayed callbacks with a single timer (Varghese and Lauck's hashed timing wheel, with one bucket
 * per tick, created on demand). A callback runs at the first tick after its delay; callbacks of the same tick
 * run in the order in which they were scheduled. Without entries there is no timer.
 */
export class TimingWheel {
  readonly #world: World;
  readonly #buckets = new Map<number, Set<() => void>>();
  #timer: Timer | undefined;
  #lastTick: number;
  #isStopped = false;

  constructor(world: World) {
    this.#world = world;
    this.#lastTick = this.#currentTick();
  }

  schedule(delayMs: number, callback: () => void): WheelEntry {
    if (this.#isStopped) return { cancel: () => {} };
    if (this.#buckets.size === 0) this.#lastTick = this.#currentTick();
    const dueAtMs = this.#world.clock.monotonicMs() + Math.max(0, delayMs);
    const tick = Math.max(this.#lastTick + 1, Math.ceil(dueAtMs / tickMs));
    const bucket = this.#buckets.get(tick) ?? new Set();
    this.#buckets.set(tick, bucket);
    // Wrap the callback, so that the same function can be scheduled twice for one tick.
    const entry = () => callback();
    bucket.add(entry);
    this.#timer ??= this.#world.timers.setInterval(() => this.#runDueCallbacks(), tickMs);
    return { cancel: () => void bucket.delete(entry) };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.schedule(delayMs, resolve));
  }

  /** Cancels all entries. Promises of sleep() never resolve after this. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#buckets.clear();
  }

  #currentTick(): number {
    return Math.floor(this.#world.clock.monotonicMs() / tickMs);
  }

  #runDueCallbacks(): void {
    for (const currentTick = this.#currentTick(); this.#lastTick < currentTick && this.#buckets.size > 0; ) {
      this.#lastTick += 1;
      const bucket = this.#buckets.get(this.#lastTick);
      this.#buckets.delete(this.#lastTick);
      for (const callback of bucket ?? []) callback();
    }
    if (this.#buckets.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
