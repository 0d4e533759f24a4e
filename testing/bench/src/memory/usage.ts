import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, type TestCluster } from '@kubelab/e2e';
import { readProcessMetrics } from '../workloads/process-metrics.js';
import type { HeapProbe } from './heap-probe.js';

export interface Usage {
  /** The proportional set size (PSS), which divides each shared page among the processes that use it. */
  readonly proportionalBytes: number;
  readonly anonymousBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  /** Buffers, which are outside of the heap. */
  readonly externalBytes: number;
  readonly openFiles: number;
}

/** The resource usage of a cluster's processes at one moment, keyed by component name. */
export type Sample = ReadonlyMap<string, Usage>;

type ClusterProcess = { readonly name: string; readonly pid: number | null };

/** The components and the supervisor. */
export async function listClusterProcesses(cluster: TestCluster): Promise<ClusterProcess[]> {
  const pid = Number.parseInt(readFileSync(join(cluster.dataDirectory, 'supervisor.pid'), 'utf8'), 10);
  return [...(await cluster.components()), { name: 'supervisor', pid }];
}

/** Returns a function that measures the supervisor and all running components. */
export function createUsageSampler(cluster: TestCluster, probe: HeapProbe): () => Promise<Sample> {
  let processes: readonly ClusterProcess[] = [];
  const isRunning = (pid: number | null): pid is number => existsSync(`/proc/${pid}/exe`);
  return async () => {
    // `kubelab status` is the most expensive part of sampling, so the process list is refreshed only after a
    // process has exited.
    if (processes.length === 0 || !processes.every(({ pid }) => isRunning(pid)))
      processes = await listClusterProcesses(cluster);
    const sample = new Map<string, Usage>();
    for (const { name, pid } of processes) {
      if (isRunning(pid)) sample.set(name, readUsage(pid, await probe.readUsage(pid)));
    }
    return sample;
  };
}

function readUsage(pid: number, { heapUsed, heapTotal, external }: NodeJS.MemoryUsage): Usage {
  const { proportionalBytes, anonymousBytes } = readProcessMetrics(pid);
  return {
    proportionalBytes,
    anonymousBytes,
    heapUsedBytes: heapUsed,
    heapTotalBytes: heapTotal,
    externalBytes: external,
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
  };
}

export function sumUsages(usages: readonly Usage[], divisor = 1): Usage {
  const sum = (key: keyof Usage) => usages.reduce((total, usage) => total + usage[key], 0) / divisor;
  return {
    proportionalBytes: sum('proportionalBytes'),
    anonymousBytes: sum('anonymousBytes'),
    heapUsedBytes: sum('heapUsedBytes'),
    heapTotalBytes: sum('heapTotalBytes'),
    externalBytes: sum('externalBytes'),
    openFiles: sum('openFiles'),
  };
}

/** The mean of each component, and their sum under the name `all`. */
export function averageSamples(samples: readonly Sample[]): Sample {
  const means = new Map<string, Usage>();
  for (const name of new Set(samples.flatMap((sample) => [...sample.keys()]))) {
    const usages = samples.flatMap((sample) => sample.get(name) ?? []);
    means.set(name, sumUsages(usages, usages.length));
  }
  return means.set('all', sumUsages([...means.values()]));
}

/** The size of each folder in the data directory, and the total under the name `all`. */
export async function measureDiskBytes(dataDirectory: string): Promise<ReadonlyMap<string, number>> {
  // du exits with 1 if a pod's files are deleted while it runs, but still prints the sizes.
  const { stdout } = await run('du', ['-kx', '-d1', dataDirectory], { timeoutMs: 60_000 });
  return new Map(
    [...stdout.matchAll(/^(\d+)\t(.*)$/gm)].map(([, kibibytes, path = '']) => [
      path.slice(dataDirectory.length + 1) || 'all',
      Number(kibibytes) * 1024,
    ]),
  );
}
