/**
 * Measures CPU pressure: the share of time in which runnable processes waited for a CPU. Unlike the load
 * average, it reacts within a second, and does not count processes that wait for a disk.
 */
import { dirname, join } from 'node:path';
import { DiskError, type World } from '@kubelab/world';
import type { Period } from '../contract.js';
import { type CpuTicks, parseCpuTicks } from './cpu-ticks.js';

/** From this pressure on, the machine can delay a request by enough to make it time out. */
export const busyPressure = 0.7;
const machinePressurePath = '/proc/pressure/cpu';
const sampleIntervalMs = 1_000;
/** Two hours. Older samples are dropped. */
const samplesMax = 7_200;
/** Beside normal processes that want all CPUs, a process with nice 19 gets 1.5% of the time. */
const nicedShareMin = 0.02;

/** Counters that only grow, in the same unit. Pressure is the ratio of their increases. */
interface Waits {
  readonly waited: number;
  readonly total: number;
}

interface Sample extends Waits {
  readonly timeMs: number;
  readonly ticks: CpuTicks | undefined;
  /** The waits of this process alone. Absent if it has a low priority itself, or a CPU quota. */
  readonly own: Waits | undefined;
}

interface MonitorWorld extends Pick<World, 'timers'> {
  readonly clock: Pick<World['clock'], 'nowMs' | 'monotonicMs'>;
  readonly disk: Pick<World['disk'], 'readFile'>;
}

export class LoadMonitor {
  readonly #world: MonitorWorld;
  readonly #samples: Sample[] = [];
  #status: string | undefined;
  #pressurePath: string | undefined;
  #isNiced: boolean | undefined;

  constructor(world: MonitorWorld) {
    this.#world = world;
  }

  /** Resolves when the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#sample();
      // The sleep rejects only on an abort, which also ends the loop.
      await this.#world.timers.sleep(sampleIntervalMs, signal).catch(() => {});
    }
  }

  /** Without the kernel's pressure stall information, the waits of this process stand in for all. */
  async #sample(): Promise<void> {
    const { clock } = this.#world;
    this.#status ??= await this.#read('/proc/self/status');
    const ticks = parseCpuTicks({ stat: await this.#read('/proc/stat'), status: this.#status });
    this.#pressurePath ??= await this.#findPressurePath();
    const [, stalledUs] = /^some .*total=(\d+)/.exec(await this.#read(this.#pressurePath)) ?? [];
    const timeMs = clock.nowMs();
    const total = clock.monotonicMs();
    const [ranNs = 0, waitedNs = 0] = (await this.#read('/proc/self/schedstat')).split(' ').map(Number);
    const own = ranNs > 0 ? { waited: waitedNs, total: ranNs + waitedNs } : undefined;
    // The nice value is the 17th field after the command's name (proc_pid_stat(5)).
    this.#isNiced ??= Number((await this.#read('/proc/self/stat')).split(') ').at(-1)?.split(' ')[16]) > 0;
    const isComparable = !this.#isNiced && this.#pressurePath === machinePressurePath;
    const waits = stalledUs === undefined ? own : { waited: Number(stalledUs) / 1_000, total };
    if (waits !== undefined)
      this.#samples.push({ timeMs, ticks, ...waits, own: isComparable ? own : undefined });
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }

  /**
   * Under a CPU quota, the machine's pressure is mostly that of other tenants. The cgroup with the tightest
   * quota has its own pressure in cgroup v2, which includes the time in which it was throttled.
   */
  async #findPressurePath(): Promise<string> {
    let tightest = { cpus: Infinity, path: machinePressurePath };
    const [, ownGroup = '/'] = /^0::(\/.*)/m.exec(await this.#read('/proc/self/cgroup')) ?? [];
    for (let group = ownGroup; ; group = dirname(group)) {
      const folder = join('/sys/fs/cgroup', group);
      const [quotaUs = NaN, periodUs = NaN] = (await this.#read(join(folder, 'cpu.max')))
        .split(' ')
        .map(Number);
      const candidate = { cpus: quotaUs / periodUs, path: join(folder, 'cpu.pressure') };
      if (candidate.cpus < tightest.cpus && (await this.#read(candidate.path)) !== '') tightest = candidate;
      if (group === '/') return tightest.path;
    }
  }

  /** From 0 to 1. Undefined if nothing was measured in the period. */
  pressure({ fromMs, toMs }: Period): number | undefined {
    const first = this.#samples.findLast(({ timeMs }) => timeMs <= fromMs) ?? this.#samples[0];
    const last = this.#samples.find(({ timeMs }) => timeMs >= toMs) ?? this.#samples.at(-1);
    return first && last && pressureBetween(first, last);
  }

  /** The times in which the machine was busy. Undefined if nothing was measured. */
  busyPeriods(): Period[] | undefined {
    if (this.#samples.length < 2) return undefined;
    const periods: Period[] = [];
    for (const [index, sample] of this.#samples.entries()) {
      const previous = this.#samples[index - 1];
      if (!previous || (pressureBetween(previous, sample) ?? 0) < busyPressure) continue;
      const continued = periods.at(-1)?.toMs === previous.timeMs ? periods.pop() : undefined;
      periods.push({ fromMs: continued?.fromMs ?? previous.timeMs, toMs: sample.timeMs });
    }
    return periods;
  }

  async #read(path: string): Promise<string> {
    try {
      return new TextDecoder().decode(await this.#world.disk.readFile(path));
    } catch (error) {
      if (error instanceof DiskError) return '';
      throw error;
    }
  }
}

/**
 * The kernel also counts the waits of low-priority jobs, which do not delay the test. If such jobs got CPU
 * time, the other processes can only have waited for each other: about the square of their share of the CPUs,
 * as in a queue with two servers. The waits of this process show if the jobs compete anyway, as they do from
 * another cgroup or autogroup.
 */
function pressureBetween(first: Sample, last: Sample): number | undefined {
  const pressure = waitShareBetween(first, last);
  if (pressure === undefined || !first.ticks || !last.ticks || !first.own || !last.own) return pressure;
  const totalTicks = last.ticks.total - first.ticks.total;
  const nicedShare = (last.ticks.niced - first.ticks.niced) / totalTicks;
  if (!(nicedShare >= nicedShareMin)) return pressure;
  const normalShare = 1 - nicedShare - (last.ticks.idle - first.ticks.idle) / totalTicks;
  return Math.min(pressure, Math.max(normalShare ** 2, waitShareBetween(first.own, last.own) ?? 0));
}

function waitShareBetween(first: Waits, last: Waits): number | undefined {
  return last.total > first.total
    ? Math.min(1, (last.waited - first.waited) / (last.total - first.total))
    : undefined;
}
