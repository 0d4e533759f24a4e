/** Reads how busy the CPUs are on which this process may run. `taskset` and cpusets exclude the others. */

/** Counters that only grow, summed over `cpus` CPUs. */
export interface CpuTicks {
  readonly cpus: number;
  readonly idle: number;
  /** Used by processes with a positive nice value. */
  readonly niced: number;
  readonly total: number;
}

/** Takes the texts of /proc/stat and /proc/self/status (proc(5)). */
export function parseCpuTicks({ stat, status }: Record<'stat' | 'status', string>): CpuTicks | undefined {
  const ranges = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1]?.split(',') ?? [];
  const isAllowed = (cpu: number): boolean =>
    ranges.some((range) => {
      const [first = 0, last = first] = range.split('-').map(Number);
      return first <= cpu && cpu <= last;
    });
  const sum = { cpus: 0, idle: 0, niced: 0, total: 0 };
  for (const [, cpu, fields = ''] of stat.matchAll(/^cpu(\d+) (.+)$/gm)) {
    if (!isAllowed(Number(cpu))) continue;
    // Later fields count the time of guests, which is also part of the first two.
    const ticks = fields.split(' ', 8).map(Number);
    const [, niced = 0, , idle = 0, ioWait = 0] = ticks;
    sum.cpus += 1;
    sum.idle += idle + ioWait;
    sum.niced += niced;
    sum.total += ticks.reduce((a, b) => a + b, 0);
  }
  return sum.cpus > 0 ? sum : undefined;
}
