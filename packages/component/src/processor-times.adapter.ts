import { existsSync, openSync, readSync } from 'node:fs';
import type { ProcessorTimes } from './stall-steps.js';

/** Nanoseconds on a processor and in the run queue: https://docs.kernel.org/scheduler/sched-stats.html */
const path = '/proc/self/schedstat';

/** Without Linux's statistics, the time that the process waited is not known, and counts as 0. */
export function processorTimes(): ProcessorTimes {
  if (!existsSync(path))
    return () => {
      const { user, system } = process.cpuUsage();
      return { ranMs: (user + system) / 1e3, waitedMs: 0 };
    };
  const file = openSync(path, 'r');
  const buffer = Buffer.alloc(80);
  return () => {
    const [ran, waited] = buffer
      .toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0))
      .split(' ');
    return { ranMs: Number(ran) / 1e6, waitedMs: Number(waited) / 1e6 };
  };
}
