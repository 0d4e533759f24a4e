/** Longer work pauses after this time, so that other requests are served. */
const turnMs = 8;

export interface EventLoop {
  /** Resolves after the other waiting events have been handled. */
  readonly turn: () => Promise<void>;
  readonly monotonicMs: () => number;
}

/**
 * Splits long work into turns of the event loop. Call `if (pace.due) await
 * pace.rest()` after each short piece.
 */
export class Pace {
  readonly #eventLoop: EventLoop;
  #turnStartMs: number;

  constructor(eventLoop: EventLoop) {
    this.#eventLoop = eventLoop;
    this.#turnStartMs = eventLoop.monotonicMs();
  }

  /** Whether the work has used up its turn and should yield. */
  get due(): boolean {
    return this.#eventLoop.monotonicMs() - this.#turnStartMs >= turnMs;
  }

  /** Yields to the event loop, then starts a new turn. */
  async rest(): Promise<void> {
    await this.#eventLoop.turn();
    this.#turnStartMs = this.#eventLoop.monotonicMs();
  }
}
