/**
 * Decides when a row or another cluster may start, if `--jobs` does not fix their number. Both begin with
 * their most expensive phase, the start of processes, so they start one by one, and only if there is room.
 */
import type { World } from '@kubelab/world';
import type { CpuUsage } from './cpu-ticks.js';
import type { LoadMonitor } from './load.js';

export type Work = 'row' | 'cluster';

export interface MachineState {
  readonly cpus: number;
  readonly runningRows: number;
  readonly startingClusters: number;
  /** The clusters that wait until they may start a row. */
  readonly idleClusters: number;
  readonly sinceLastStartMs: number;
  /** The recent CPU pressure (load.ts), if it is known. */
  readonly pressure: number | undefined;
  readonly usage: CpuUsage | undefined;
  /** The largest share of its timeout that a running probe has recently lost to delays. */
  readonly slowdown: number;
}

/**
 * Both limits are below `busyPressure`. A cluster needs more room than a row, and for longer, because its
 * start is more expensive, and it uses CPU time until it is removed.
 */
const limits = {
  row: { pressureMax: 0.55, windowMs: 3_000 },
  cluster: { pressureMax: 0.45, windowMs: 6_000 },
} as const;
const slowdownMax = 0.1;
/** A row that starts pods needs this much more CPU time than one that waits for Kubernetes' timers. */
const peakFactor = 1.4;
/** Usage above this many CPUs per row is attributed to other programs. */
const cpusPerRowMax = 1;
/** Divided by the number of CPUs: the time until the load of a start shows in the pressure. */
const staggerMs = 8_000;
/** Below this pressure, even two starts at once fit, so they follow each other more closely. */
const calmPressure = 0.3;
const calmSpeedup = 4;
const cpusPerClusterStart = 2;
const pollMs = 500;

/** An idle test may always start a row, so it finishes on any machine. */
export function mayStart(work: Work, state: MachineState): boolean {
  const { cpus, runningRows, startingClusters, idleClusters, sinceLastStartMs, pressure, slowdown } = state;
  if (runningRows === 0) return work === 'row';
  if (pressure === undefined || pressure > limits[work].pressureMax || slowdown > slowdownMax) return false;
  const speedup = pressure < calmPressure ? calmSpeedup : 1;
  if (sinceLastStartMs < staggerMs / cpus / speedup) return false;
  if (work === 'row') return true;
  const startsMax = Math.max(1, Math.floor(cpus / cpusPerClusterStart));
  return idleClusters === 0 && startingClusters < startsMax && fitsAnotherJob(state);
}

/** Pressure shows whether the running jobs fit, but not whether one more would. */
function fitsAnotherJob({ usage, runningRows }: MachineState): boolean {
  return (
    usage === undefined || usage.idle >= Math.min(cpusPerRowMax, (peakFactor * usage.used) / runningRows)
  );
}

export interface Admission {
  /**
   * Waits until the work may start, and returns the function to call once, when the row has ended or the
   * cluster is ready. Returns undefined as soon as `isWanted` returns false.
   */
  admit(work: Work, isWanted: (waitedMs: number) => boolean): Promise<(() => void) | undefined>;
}

/** For a fixed number of jobs. */
export const admitAll: Admission = { admit: async (_, isWanted) => (isWanted(0) ? () => {} : undefined) };

export class LoadAdmission implements Admission {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #load: Pick<LoadMonitor, 'pressure' | 'usage' | 'slowdowns'>;
  readonly #cpus: number;
  readonly #active = { row: 0, cluster: 0 };
  readonly #waiting = { row: 0, cluster: 0 };
  #lastStartMs = Number.NEGATIVE_INFINITY;

  constructor(
    world: Pick<World, 'clock' | 'timers'>,
    load: Pick<LoadMonitor, 'pressure' | 'usage' | 'slowdowns'>,
    cpus: number,
  ) {
    this.#world = world;
    this.#load = load;
    this.#cpus = cpus;
  }

  async admit(work: Work, isWanted: (waitedMs: number) => boolean): Promise<(() => void) | undefined> {
    const { clock, timers } = this.#world;
    const sinceMs = clock.monotonicMs();
    this.#waiting[work] += 1;
    try {
      for (; isWanted(clock.monotonicMs() - sinceMs); await timers.sleep(pollMs)) {
        if (!mayStart(work, this.#readState(work))) continue;
        this.#active[work] += 1;
        this.#lastStartMs = clock.monotonicMs();
        return () => {
          this.#active[work] -= 1;
        };
      }
      return undefined;
    } finally {
      this.#waiting[work] -= 1;
    }
  }

  #readState(work: Work): MachineState {
    const { clock } = this.#world;
    const toMs = clock.nowMs();
    const recently = { fromMs: toMs - limits[work].windowMs, toMs };
    return {
      cpus: this.#cpus,
      runningRows: this.#active.row,
      startingClusters: this.#active.cluster,
      idleClusters: this.#waiting.row,
      sinceLastStartMs: clock.monotonicMs() - this.#lastStartMs,
      pressure: this.#load.pressure(recently),
      usage: this.#load.usage(recently),
      slowdown: Math.max(0, ...[...this.#load.slowdowns].map((read) => read())),
    };
  }
}
