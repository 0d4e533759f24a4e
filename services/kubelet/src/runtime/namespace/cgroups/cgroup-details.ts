import type { ContainerDetails, Pressure, Stalls } from '../../cri-stats.js';

/** Returns the content of a file of a container's cgroup, or '' if there is none. */
type ReadCgroupFile = (file: string) => Promise<string>;

/** Returns a function that looks up a number in a file with lines of `NAME NUMBER`. */
async function readKeyValues(read: ReadCgroupFile, file: string) {
  const pairs = (await read(file)).split('\n').map((line) => line.split(' '));
  return (name: string, divisor = 1): number | undefined => {
    const value = pairs.find(([key]) => key === name)?.[1];
    return value === undefined ? undefined : Number(value) / divisor;
  };
}

async function readNumber(read: ReadCgroupFile, file: string): Promise<number | undefined> {
  const text = await read(file);
  return text === '' ? undefined : Number(text);
}

/** Reads the files that cAdvisor reads (the kernel's admin-guide/cgroup-v1 and cgroup-v2). */
export function readCgroupDetails(version: 1 | 2, read: ReadCgroupFile): Promise<ContainerDetails> {
  return version === 1 ? readV1Details(read) : readV2Details(read);
}

/** In cgroup v1, `cpuacct.stat` counts ticks of 1/100 s, and `throttled_time` is in nanoseconds. */
async function readV1Details(read: ReadCgroupFile): Promise<ContainerDetails> {
  const cpuTicksOf = await readKeyValues(read, 'cpuacct.stat');
  const cpuStatOf = await readKeyValues(read, 'cpu.stat');
  const memoryStatOf = await readKeyValues(read, 'memory.stat');
  return {
    userSeconds: cpuTicksOf('user', 100),
    systemSeconds: cpuTicksOf('system', 100),
    periods: cpuStatOf('nr_periods'),
    throttledPeriods: cpuStatOf('nr_throttled'),
    throttledSeconds: cpuStatOf('throttled_time', 1e9),
    usageBytes: await readNumber(read, 'memory.usage_in_bytes'),
    maxUsageBytes: await readNumber(read, 'memory.max_usage_in_bytes'),
    rssBytes: memoryStatOf('total_rss'),
    cacheBytes: memoryStatOf('total_cache'),
    mappedFileBytes: memoryStatOf('total_mapped_file'),
    swapBytes: memoryStatOf('total_swap'),
    limitHits: await readNumber(read, 'memory.failcnt'),
    oomKills: (await readKeyValues(read, 'memory.oom_control'))('oom_kill'),
    pageFaults: memoryStatOf('total_pgfault'),
    majorPageFaults: memoryStatOf('total_pgmajfault'),
  };
}

async function readV2Details(read: ReadCgroupFile): Promise<ContainerDetails> {
  const cpuStatOf = await readKeyValues(read, 'cpu.stat');
  const memoryStatOf = await readKeyValues(read, 'memory.stat');
  const eventCountOf = await readKeyValues(read, 'memory.events');
  return {
    userSeconds: cpuStatOf('user_usec', 1e6),
    systemSeconds: cpuStatOf('system_usec', 1e6),
    periods: cpuStatOf('nr_periods'),
    throttledPeriods: cpuStatOf('nr_throttled'),
    throttledSeconds: cpuStatOf('throttled_usec', 1e6),
    usageBytes: await readNumber(read, 'memory.current'),
    maxUsageBytes: await readNumber(read, 'memory.peak'),
    rssBytes: memoryStatOf('anon'),
    cacheBytes: memoryStatOf('file'),
    mappedFileBytes: memoryStatOf('file_mapped'),
    swapBytes: await readNumber(read, 'memory.swap.current'),
    limitHits: eventCountOf('max'),
    oomKills: eventCountOf('oom_kill'),
    pageFaults: memoryStatOf('pgfault'),
    majorPageFaults: memoryStatOf('pgmajfault'),
  };
}

/** Reads the pressure files of cgroup v2 (the kernel's accounting/psi). Leaves out those that are absent. */
export async function readCgroupPressure(read: ReadCgroupFile): Promise<Pressure> {
  const pressure: Pressure = {};
  for (const resource of ['cpu', 'memory', 'io'] as const) {
    const text = await read(`${resource}.pressure`);
    if (text !== '')
      pressure[resource] = { full: parseStalls(text, 'full'), some: parseStalls(text, 'some') };
  }
  return pressure;
}

/** Kernels before 5.13 have no line `full` for the CPU. Its metrics are then 0. */
function parseStalls(text: string, line: 'some' | 'full'): Stalls {
  const parseMetric = (name: string) =>
    Number(new RegExp(`^${line}.* ${name}=(\\S+)`, 'm').exec(text)?.[1] ?? 0);
  return {
    total: parseMetric('total'),
    avg10: parseMetric('avg10'),
    avg60: parseMetric('avg60'),
    avg300: parseMetric('avg300'),
  };
}
