import type { Clock, Timer, World } from './world.js';

/**
 * Measures how long an observer has really been watching, to decide that others are silent. An observer
 * that was stopped, starved or busy heard nobody, so the gap between two looks counts as `lookEveryMs`
 * at most. A limit of 40 s then means 40 looks a second apart, and takes longer on a machine that is
 * too busy to look every second.
 */
export class ObservedTime {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #lookEveryMs: number;
  #lookedAtMs: number;
  #observedMs = 0;

  /** `lookEveryMs`: the longest gap between two looks of an observer that runs on time. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, lookEveryMs: number) {
    this.#clock = clock;
    this.#lookEveryMs = lookEveryMs;
    this.#lookedAtMs = clock.monotonicMs();
  }

  /** Records a look. Returns the milliseconds observed since construction. */
  look(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#observedMs += Math.min(this.#lookEveryMs, nowMs - this.#lookedAtMs);
    this.#lookedAtMs = nowMs;
    return this.#observedMs;
  }
}

/** Number of looks within one timeout. If that many are missed, the timeout takes twice as long. */
const looks = 10;

/**
 * Calls back when `timeoutMs` have been observed. Input that arrived while this process could not run is
 * read first, so a response that waits in a socket does not time out.
 */
export function observedTimeout(
  { clock, timers }: Pick<World, 'clock' | 'timers'>,
  timeoutMs: number,
  expired: () => void,
): Timer {
  const lookEveryMs = timeoutMs / looks;
  const time = new ObservedTime(clock, lookEveryMs);
  let timer: Timer;
  const look = () => {
    const leftMs = timeoutMs - time.look();
    // Sockets are read between timers and immediates.
    timer = leftMs > 0 ? wait(leftMs) : timers.setImmediate(expired);
  };
  const wait = (leftMs: number) => timers.setTimeout(look, Math.min(lookEveryMs, leftMs));
  timer = wait(timeoutMs);
  return { cancel: () => timer.cancel() };
}
