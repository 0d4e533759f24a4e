/** Long-running work yields after this time, so that other requests are served. */
const sliceMs = 8;

export interface EventLoop {
  /** Resolves after the other waiting events have been handled. */
  readonly yieldToEventLoop: () => Promise<void>;
  readonly monotonicMs: () => number;
}

/**
 * Keeps long-running work, such as encoding a large list, from blocking the event loop. After each small
 * step, the caller checks whether the time slice is used up, and pauses if so.
 */
export class TimeSlice {
  readonly #eventLoop: EventLoop;
  #startedAtMs: number;

  constructor(eventLoop: EventLoop) {
    this.#eventLoop = eventLoop;
    this.#startedAtMs = eventLoop.monotonicMs();
  }

  /** Whether the work has used up its time slice and should yield. */
  get isUsedUp(): boolean {
    return this.#eventLoop.monotonicMs() - this.#startedAtMs >= sliceMs;
  }

  /** Yields to the event loop, then starts a new time slice. */
  async pause(): Promise<void> {
    await this.#eventLoop.yieldToEventLoop();
    this.#startedAtMs = this.#eventLoop.monotonicMs();
  }
}
