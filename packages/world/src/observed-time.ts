import type { Clock, Timer, World } from './world.js';

/**
 * Measures the time during which this process was actually running, for timeouts on peers. A paused or
 * starved process cannot receive heartbeats, so the gap between two calls of `sample` counts as at most
 * `checkEveryMs`. A timeout of 40 s then means 40 checks a second apart, and takes longer on a busy machine.
 */
export class ObservedTime {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #checkEveryMs: number;
  #checkedAtMs: number;
  #observedMs = 0;

  /** `checkEveryMs` is the longest gap between two calls of `sample` in a process that runs on time. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, checkEveryMs: number) {
    this.#clock = clock;
    this.#checkEveryMs = checkEveryMs;
    this.#checkedAtMs = clock.monotonicMs();
  }

  /** Advances the measurement. Returns the milliseconds observed since construction. */
  sample(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#observedMs += Math.min(this.#checkEveryMs, nowMs - this.#checkedAtMs);
    this.#checkedAtMs = nowMs;
    return this.#observedMs;
  }
}

/** Number of checks within one timeout. Each missed check extends the timeout by one interval. */
const checksPerTimeout = 10;

/**
 * Like setTimeout, but counts only the time during which this process was running (see ObservedTime). Input
 * that arrived while this process could not run is read first, so a response that waits in a socket does not
 * time out.
 */
export function setObservedTimeout(
  { clock, timers }: Pick<World, 'clock' | 'timers'>,
  timeoutMs: number,
  onTimeout: () => void,
): Timer {
  const checkEveryMs = timeoutMs / checksPerTimeout;
  const observedTime = new ObservedTime(clock, checkEveryMs);
  let timer: Timer;
  const check = () => {
    const remainingMs = timeoutMs - observedTime.sample();
    // Expires in an immediate, so that Node.js first reads any response that waits in a socket.
    timer = remainingMs > 0 ? scheduleCheck(remainingMs) : timers.setImmediate(onTimeout);
  };
  const scheduleCheck = (remainingMs: number) =>
    timers.setTimeout(check, Math.min(checkEveryMs, remainingMs));
  timer = scheduleCheck(timeoutMs);
  return { cancel: () => timer.cancel() };
}
