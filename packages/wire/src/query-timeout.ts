// Timeouts for status queries to components. They grow with the machine's CPU load, so that a busy component
// is not reported as unresponsive.

import { DiskError, ObservedTime, type World } from '@kubelab/world';

/** The default timeout of a query, on a machine with a free CPU. */
export const queryTimeoutMs = 600;
const tickMs = 50;
/** Load extends a timeout by at most this factor, so every wait is bounded. */
const slowdownMax = 20;
/** A machine counts as overloaded if it has extended a timeout by this factor. */
const overloadSlowdown = 3;

export type QueryWorld = Pick<World, 'clock' | 'timers' | 'disk'>;

export interface TimeoutResult {
  /** The real elapsed time, without any adjustment for load. */
  readonly waitedMs: number;
  readonly isOverloaded: boolean;
}

/**
 * Measures how much time a peer has had to respond. Time counts in proportion to the CPU that a process can
 * get: with twelve runnable processes on two CPUs, six seconds count as one. The load average would lag by a
 * minute, so each tick reads the current number of runnable processes.
 */
export class LoadAdjustedTimer {
  readonly #world: QueryWorld;
  /** Measures elapsed time, without long pauses of this process. */
  readonly #observedTime: ObservedTime;
  readonly #startedAtMs: number;
  #observedMs = 0;
  #loadAdjustedMs = 0;

  constructor(world: QueryWorld) {
    this.#world = world;
    this.#observedTime = new ObservedTime(world.clock, 2 * tickMs);
    this.#startedAtMs = world.clock.monotonicMs();
  }

  /** Waits briefly, and returns the load-adjusted time since the start. */
  async tick(): Promise<number> {
    await this.#world.timers.sleep(tickMs);
    const slowdown = await currentSlowdown(this.#world);
    const observedMs = this.#observedTime.sample();
    this.#loadAdjustedMs += (observedMs - this.#observedMs) / slowdown;
    this.#observedMs = observedMs;
    return this.#loadAdjustedMs;
  }

  timeoutResult(): TimeoutResult {
    const waitedMs = this.#world.clock.monotonicMs() - this.#startedAtMs;
    return { waitedMs, isOverloaded: waitedMs >= overloadSlowdown * this.#loadAdjustedMs };
  }
}

/**
 * Runs `work` with the timeout of a query. Use it for requests that are not addressed to a specific
 * component, such as an API read. On timeout, `signal` aborts, and the outcome of `work` is discarded.
 */
export async function withQueryTimeout<T>(
  world: QueryWorld,
  work: (signal: AbortSignal) => Promise<T>,
  timeoutMs: number = queryTimeoutMs,
): Promise<{ readonly value: T } | TimeoutResult> {
  const controller = new AbortController();
  const timer = new LoadAdjustedTimer(world);
  const waitForTimeout = async () => {
    for (let loadAdjustedMs = 0; loadAdjustedMs < timeoutMs && !controller.signal.aborted; )
      loadAdjustedMs = await timer.tick();
    return timer.timeoutResult();
  };
  try {
    return await Promise.race([work(controller.signal).then((value) => ({ value })), waitForTimeout()]);
  } finally {
    controller.abort();
  }
}

interface LoadSample {
  readonly sampledAtMs: number;
  /** The number of CPUs, or 0 without Linux's /proc. */
  readonly cpus: Promise<number>;
  readonly slowdown: Promise<number>;
}

/** Concurrent queries share one sample per tick. */
const loadSamples = new WeakMap<World['disk'], LoadSample>();

function currentSlowdown({ clock, disk }: QueryWorld): Promise<number> {
  const previousSample = loadSamples.get(disk);
  const sampledAtMs = clock.monotonicMs();
  if (previousSample !== undefined && sampledAtMs - previousSample.sampledAtMs < tickMs)
    return previousSample.slowdown;
  const cpus =
    previousSample?.cpus ?? readProc(disk, 'stat').then((text) => text.match(/^cpu\d/gm)?.length ?? 0);
  const slowdown = cpus.then(async (cpuCount) => {
    if (cpuCount === 0) return 1;
    // The fourth field is RUNNABLE/ALL. Subtract one for this thread, which is runnable while it reads the
    // file.
    const otherRunnable = Number(/(\d+)\//.exec(await readProc(disk, 'loadavg'))?.[1] ?? 1) - 1;
    return Math.min(slowdownMax, Math.max(1, otherRunnable / cpuCount));
  });
  loadSamples.set(disk, { sampledAtMs, cpus, slowdown });
  return slowdown;
}

async function readProc(disk: World['disk'], name: string): Promise<string> {
  try {
    return new TextDecoder().decode(await disk.readFile(`/proc/${name}`));
  } catch (error) {
    if (error instanceof DiskError) return '';
    throw error;
  }
}
