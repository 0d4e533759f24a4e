import { existsSync, openSync, readSync } from 'node:fs';
import type { CpuTimesReader } from './stall-steps.js';

/**
 * This procfs file reports the nanoseconds that the process has spent on a CPU and in the run queue:
 * https://docs.kernel.org/scheduler/sched-stats.html
 */
const schedstatPath = '/proc/self/schedstat';
const cgroupRoot = '/sys/fs/cgroup';
/**
 * The CPU controller's files in cgroup v2 and v1. The limit files hold a quota and a period. `unitsPerMs`
 * converts the throttled time, which v2 reports in microseconds and v1 in nanoseconds.
 */
const cgroupLayouts = [
  { stat: 'cpu.stat', limit: ['cpu.max'], unitsPerMs: 1e3 },
  { stat: 'cpu/cpu.stat', limit: ['cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'], unitsPerMs: 1e6 },
];

/**
 * Returns a function that reads how long this process has run, waited for a CPU, and been throttled. Without
 * Linux's scheduler statistics, the wait time is reported as 0.
 */
export function createCpuTimesReader(): CpuTimesReader {
  if (!existsSync(schedstatPath))
    return () => {
      const { user, system } = process.cpuUsage();
      return { ranMs: (user + system) / 1e3, waitedMs: 0 };
    };
  const readSchedstat = createFileReader(schedstatPath);
  const readThrottling = createThrottlingReader();
  return () => {
    const [runNanos, waitNanos] = readSchedstat().split(' ');
    return { ranMs: Number(runNanos) / 1e6, waitedMs: Number(waitNanos) / 1e6, ...readThrottling() };
  };
}

/**
 * Returns a function that reads the CPU limit and throttled time from the root cgroup. A container sees its
 * own cgroup at the root of the hierarchy. The root cgroup of a host has no limit.
 */
function createThrottlingReader(): () => Pick<ReturnType<CpuTimesReader>, 'cpuLimit' | 'throttledMs'> {
  const layout = cgroupLayouts.find(({ stat, limit }) =>
    [stat, ...limit].every((name) => existsSync(`${cgroupRoot}/${name}`)),
  );
  if (layout === undefined) return () => ({});
  const readStat = createFileReader(`${cgroupRoot}/${layout.stat}`);
  const limitReaders = layout.limit.map((name) => createFileReader(`${cgroupRoot}/${name}`));
  return () => {
    const throttledMs =
      Number(/^throttled_(?:usec|time) (\d+)$/m.exec(readStat())?.[1] ?? 0) / layout.unitsPerMs;
    if (throttledMs === 0) return {};
    // Without a limit, the quota is `max` or -1.
    const [quota = 0, period = 1] = limitReaders.flatMap((read) => read().trim().split(' ')).map(Number);
    return { throttledMs, cpuLimit: quota > 0 ? Number((quota / period).toFixed(3)) : undefined };
  };
}

function createFileReader(file: string): () => string {
  const descriptor = openSync(file, 'r');
  const buffer = Buffer.alloc(512);
  return () => buffer.toString('latin1', 0, readSync(descriptor, buffer, 0, buffer.length, 0));
}
