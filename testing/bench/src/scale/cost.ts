import { readFileSync, writeFileSync } from 'node:fs';
import { readProcessMetrics } from '../workloads/process-metrics.js';

/** The CPU time and the peak of the resident memory of a process. */
export interface Usage {
  readonly cpuMs: number;
  readonly peakMiB: number;
}

/** The duration and resource usage of one CLI command or dashboard action in the scale benchmark. */
export interface Cost {
  readonly name: string;
  readonly ms: number;
  /** The usage of the CLI process or, for a dashboard action, of Chromium's renderer. */
  readonly client: Usage;
  /** The usage of the history service during the action. */
  readonly history?: Usage;
}

/** Begins to measure a running process. The returned function reads its usage since then. */
export function startUsageMeter(pid: number): () => Usage {
  const { cpuSeconds } = readProcessMetrics(pid);
  // Resets the peak resident memory (VmHWM), see proc(5).
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
  return () => ({
    cpuMs: (readProcessMetrics(pid).cpuSeconds - cpuSeconds) * 1_000,
    peakMiB: Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024,
  });
}

export async function measureCost(
  name: string,
  work: () => Promise<Usage>,
  historyPid?: number,
): Promise<Cost> {
  const readHistoryUsage = historyPid === undefined ? undefined : startUsageMeter(historyPid);
  const startedAtMs = performance.now();
  const client = await work();
  return {
    name,
    ms: performance.now() - startedAtMs,
    client,
    ...(readHistoryUsage && { history: readHistoryUsage() }),
  };
}
