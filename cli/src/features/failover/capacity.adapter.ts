/** Chooses the default of `--jobs` from the CPU time and memory that are available to this process. */
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus, freemem } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Capacity {
  readonly cpus: number;
  readonly memoryBytes: number;
}

const cpusPerJob = 0.5;
const clusterBytesMin = 2 ** 30;
/** Rollouts and the test's clients add pods. */
const memoryMargin = 1.5;
/** With more jobs, the longest row decides the duration. */
const defaultJobsMax = 8;
const sampleMs = 400;

/** `before` is the capacity without any cluster, and `freeBytes` the memory left next to the first one. */
export function countJobs(before: Capacity, freeBytes: number): number {
  const clusterBytes = memoryMargin * Math.max(clusterBytesMin, before.memoryBytes - freeBytes);
  const limits = [
    Math.round(before.cpus / cpusPerJob),
    1 + Math.floor(freeBytes / clusterBytes),
    defaultJobsMax,
  ];
  return Math.max(1, Math.min(...limits));
}

export async function measureCapacity(): Promise<Capacity> {
  const readIdleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const start = { idleMs: readIdleMs(), atMs: performance.now() };
  await sleep(sampleMs);
  const idleCpus = (readIdleMs() - start.idleMs) / (performance.now() - start.atMs);
  return {
    cpus: Math.min(idleCpus, availableParallelism(), readCgroupLimits().cpus),
    memoryBytes: readFreeBytes(),
  };
}

export function readFreeBytes(): number {
  return Math.min(freemem(), readCgroupLimits().memoryBytes);
}

/** The tightest limits of this process's cgroups and their ancestors, in cgroup v1 and v2. */
export function readCgroupLimits(root = '/'): Capacity {
  const limits = { cpus: Infinity, memoryBytes: Infinity };
  for (const [, controllers = '', path = '/'] of readIfPossible(join(root, 'proc/self/cgroup')).matchAll(
    /^\d+:([^:]*):(\/.*)$/gm,
  )) {
    for (const group of ancestorsOf(path)) {
      const read = (name: string): string =>
        readIfPossible(join(root, 'sys/fs/cgroup', controllers, group, name));
      // Without a limit, the values are `max` or -1.
      const [quota = 0, period = 1] = (
        read('cpu.max') || `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`
      )
        .split(' ')
        .map(Number);
      if (quota > 0) limits.cpus = Math.min(limits.cpus, quota / period);
      const limitBytes = Number(read('memory.max') || read('memory.limit_in_bytes'));
      // The page cache does not count, because the kernel reclaims it.
      const usedBytes = Number(/^(?:anon|total_rss) (\d+)$/m.exec(read('memory.stat'))?.[1] ?? 0);
      if (limitBytes > 0) limits.memoryBytes = Math.min(limits.memoryBytes, limitBytes - usedBytes);
    }
  }
  return limits;
}

function ancestorsOf(path: string): string[] {
  return path === '/' ? [path] : [path, ...ancestorsOf(dirname(path))];
}

/** Each cgroup version has only some of the files. */
function readIfPossible(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
