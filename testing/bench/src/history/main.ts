import type { LogQuery } from '@kubelab/history/logs';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { readPeakResidentMiB, readProcessMetrics } from '../workloads/process-metrics.js';
import { formatCommandTiming, measureLogsCommand } from './command.js';
import { type CountTiming, formatCountTimings, measureCounts } from './counts.js';
import { fillLogHistory, msPerLine } from './fill.js';
import { type FloodMetrics, measureFlood } from './flood.js';
import { HistoryClient } from './history-client.js';

export interface HistoryBenchOptions {
  readonly root: string;
  readonly rounds: number;
  readonly seconds: number;
  /** The log sizes, in lines, at which searches are measured. */
  readonly sizes: readonly number[];
  readonly only: string | undefined;
  readonly json: boolean;
}

/** The queries to time. Only "newest 1,000 lines" can return before it has searched the whole log. */
const searches: readonly (readonly [name: string, query: LogQuery])[] = [
  ['newest 1,000 lines', {}],
  ['literal', { grep: 'Connection refused' }],
  ['literal, ignoring case', { grep: '(?i)connection refused' }],
  ['regular expression', { grep: 'status=5\\d\\d .*duration=\\d+ms' }],
  ['pod and literal', { pod: 'web-7d4f8c9b65-0', grep: 'refused' }],
  ['trace', { traceId: '4bf92f3577b34da6a3ce929d0e0e4736' }],
  ['histogram of all lines', { buckets: 120 }],
  ['histogram, regular expression', { buckets: 120, grep: 'bytes=\\d*[02468]$' }],
];
/**
 * Used to compute --history-mib: a line takes at most 160 bytes on disk, and logs get a tenth of the total.
 */
const historyBytesPerLine = 160 / 0.1;

interface SearchMetrics {
  readonly lines: number;
  /** How many lines are actually stored, according to a histogram query. */
  readonly found: number;
  readonly searches: readonly { readonly name: string; readonly ms: number; readonly cpuMs: number }[];
  /** The peak memory of the history service, which is restarted before the searches. */
  readonly peakResidentMiB: number;
}

/**
 * Measures how the history service (history-0), which keeps pod logs, stores a flood of log lines, how fast
 * it searches millions of lines, how fast it summarizes a day of traffic, and how fast `kubelab logs` prints.
 */
export async function benchHistory(options: HistoryBenchOptions): Promise<void> {
  const { root, only, rounds, json } = options;
  const { counts = [], flood, results = [] } = only === 'command' ? {} : await measureService(options);
  const command = only === undefined || only === 'command' ? await measureLogsCommand(root, rounds) : [];
  const machineInfo = describeMachine(root);
  const lines = json
    ? [JSON.stringify({ name: 'history', ...machineInfo, counts, flood, results, command }, undefined, 2)]
    : [
        `${machineInfo.machine}, commit ${machineInfo.commit}`,
        ...formatCountTimings(counts),
        ...formatFlood(flood),
        ...results.flatMap(formatSearches),
        ...command.map(formatCommandTiming),
      ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

async function measureService(options: HistoryBenchOptions) {
  const { root, only, rounds, seconds } = options;
  const sizes = only === 'flood' || only === 'counts' ? [] : options.sizes.toSorted((a, b) => a - b);
  const historyMiB = Math.max(1_024, Math.ceil(((sizes.at(-1) ?? 0) * historyBytesPerLine) / 2 ** 20));
  const cluster = new BenchCluster(root);
  let flood: FloodMetrics | undefined;
  let counts: readonly CountTiming[] = [];
  const results: SearchMetrics[] = [];
  try {
    // Starts one real node and no hollow (simulated) nodes.
    await cluster.up(1, 0, ['--runtime', 'process', '--history-mib', String(historyMiB)]);
    if (only === undefined || only === 'counts') counts = await measureCounts(cluster, rounds);
    if (only === undefined || only === 'flood')
      flood = await HistoryClient.withClient(cluster, (history) => measureFlood(cluster, history, seconds));
    // `fillLogHistory` impersonates this kubelet, so the real one must be stopped.
    await cluster.processes.kubelab('stop', 'node-1');
    const startMs = Math.floor(Date.now() - (sizes.at(-1) ?? 0) * msPerLine);
    for (const [index, lines] of sizes.entries()) {
      await fillLogHistory(cluster, { from: sizes[index - 1] ?? 0, to: lines, startMs });
      await cluster.processes.kubelab('stop', 'history-0');
      await cluster.processes.kubelab('start', 'history-0');
      const { pid } = await cluster.component('history-0');
      const measure = (history: HistoryClient) => measureSearches(history, { pid, rounds, sinceMs: startMs });
      results.push({ lines, ...(await HistoryClient.withClient(cluster, measure)) });
    }
  } finally {
    await cluster.remove();
  }
  return { counts, flood, results };
}

async function measureSearches(
  history: HistoryClient,
  { pid, rounds, sinceMs }: Record<'pid' | 'rounds' | 'sinceMs', number>,
) {
  const filter = { namespace: 'bench', sinceMs };
  const searchTimings: SearchMetrics['searches'][number][] = [];
  const found = (await history.queryLogs({ buckets: 1, limit: 0, ...filter })).histogram?.counts[0] ?? 0;
  for (const [name, query] of searches) {
    const durationsMs: number[] = [];
    const { cpuSeconds } = readProcessMetrics(pid);
    for (let round = 0; round < rounds; round++) {
      const startedAtMs = performance.now();
      await history.queryLogs({ ...filter, ...query });
      durationsMs.push(performance.now() - startedAtMs);
    }
    const cpuMs = ((readProcessMetrics(pid).cpuSeconds - cpuSeconds) * 1000) / rounds;
    searchTimings.push({ name, ms: median(durationsMs), cpuMs });
  }
  return { found, searches: searchTimings, peakResidentMiB: readPeakResidentMiB(pid) ?? Number.NaN };
}

function formatFlood(flood: FloodMetrics | undefined): string[] {
  if (flood === undefined) return [];
  const { written, stored, outOfOrder, quietDelayMs, cpuPercent } = flood;
  const cpuTexts = Object.entries(cpuPercent).map(([name, percent]) => `${name} ${percent.toFixed(1)} %`);
  return [
    `5,000 lines a second: ${stored} of ${written} stored, ${outOfOrder} out of order`,
    `  of a core: ${cpuTexts.join(', ')}`,
    `  a line of another pod can be read after ${quietDelayMs.median.toFixed(0)} ms (at most ${quietDelayMs.max} ms)`,
  ];
}

function formatSearches({ lines, found, searches: searchTimings, peakResidentMiB }: SearchMetrics): string[] {
  const formatMs = (ms: number) => `${ms.toFixed(0).padStart(6)} ms`;
  return [
    `search in ${lines} lines (${found} found): history-0 had at most ${peakResidentMiB.toFixed(0)} MiB resident`,
    ...searchTimings.map(
      ({ name, ms, cpuMs }) => `  ${name.padEnd(30)} ${formatMs(ms)}, ${formatMs(cpuMs)} of CPU time`,
    ),
  ];
}
