import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';

const sliceMs = 10;

/** Divides long work into time slices, so that history-0 can store data and answer queries in between. */
export class TimeSlicer {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #signal: AbortSignal;
  #sliceEndMs: number;

  constructor(world: Pick<World, 'clock' | 'timers'>, signal: AbortSignal) {
    this.#world = world;
    this.#signal = signal;
    this.#sliceEndMs = world.clock.monotonicMs() + sliceMs;
  }

  /** Whether the time slice is used up or the signal has aborted. The caller must then await pause(). */
  get shouldPause(): boolean {
    return this.#signal.aborted || this.#world.clock.monotonicMs() >= this.#sliceEndMs;
  }

  /** Rejects with WireError `canceled` if the signal has aborted. */
  async pause(): Promise<void> {
    await new Promise<void>((resolve) => this.#world.timers.setImmediate(resolve));
    if (this.#signal.aborted) throw new WireError('canceled', 'the search was canceled');
    this.#sliceEndMs = this.#world.clock.monotonicMs() + sliceMs;
  }
}
