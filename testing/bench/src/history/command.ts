import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { median } from '../median.js';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { readPeakResidentMiB, readProcessMetrics } from '../workloads/process-metrics.js';
import { fillLogHistory, msPerLine } from './fill.js';

/** The larger size shows whether memory grows with the output. */
const sizes = [200_000, 1_000_000] as const;
const memoryPollMs = 50;
const newline = 10;

/** Medians of `kubelab logs` with this many lines of output. */
export interface CommandTiming {
  readonly lines: number;
  readonly firstLineMs: number;
  readonly totalMs: number;
  readonly clientPeakMiB: number;
  readonly historyCpuMs: number;
  readonly historyPeakMiB: number;
}

/** Times `kubelab logs` of the checkout at `root`, in a cluster of its own. */
export async function measureLogsCommand(root: string, rounds: number): Promise<CommandTiming[]> {
  const cluster = new BenchCluster(root);
  const timings: CommandTiming[] = [];
  try {
    await cluster.up(1, 0, ['--runtime', 'process', '--history-mib', '2048']);
    // `fillLogHistory` impersonates this kubelet, so the real one must be stopped.
    await cluster.processes.kubelab('stop', 'node-1');
    const startMs = Math.floor(Date.now() - Math.max(...sizes) * msPerLine);
    const args = [join(root, 'dist/kubelab.mjs'), '--data', cluster.processes.dataDirectory];
    for (const [index, lines] of sizes.entries()) {
      await fillLogHistory(cluster, { from: sizes[index - 1] ?? 0, to: lines, startMs });
      // The restart resets the peak memory.
      await cluster.processes.kubelab('stop', 'history-0');
      await cluster.processes.kubelab('start', 'history-0');
      const { pid } = await cluster.component('history-0');
      const { cpuSeconds } = readProcessMetrics(pid);
      const runs: Run[] = [];
      while (runs.length < rounds) runs.push(await timeCommand([...args, 'logs', '-n', 'bench'], lines));
      const medianOf = (key: keyof Run) => median(runs.map((run) => run[key]));
      timings.push({
        lines,
        firstLineMs: medianOf('firstLineMs'),
        totalMs: medianOf('totalMs'),
        clientPeakMiB: medianOf('clientPeakMiB'),
        historyCpuMs: ((readProcessMetrics(pid).cpuSeconds - cpuSeconds) * 1000) / rounds,
        historyPeakMiB: readPeakResidentMiB(pid) ?? Number.NaN,
      });
    }
  } finally {
    await cluster.remove();
  }
  return timings;
}

type Run = Pick<CommandTiming, 'firstLineMs' | 'totalMs' | 'clientPeakMiB'>;

async function timeCommand(args: readonly string[], expectedLines: number): Promise<Run> {
  const startedAtMs = performance.now();
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  let [lines, firstLineMs, clientPeakMiB] = [0, Number.NaN, Number.NaN];
  child.stdout.on('data', (chunk: Buffer) => {
    if (lines === 0) firstLineMs = performance.now() - startedAtMs;
    for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, at + 1)) lines += 1;
  });
  const poll = setInterval(() => {
    clientPeakMiB = readPeakResidentMiB(child.pid ?? 0) ?? clientPeakMiB;
  }, memoryPollMs);
  child.once('exit', () => clearInterval(poll));
  const [code] = await once(child, 'close');
  if (code !== 0 || lines !== expectedLines)
    throw new Error(`kubelab logs printed ${lines} of ${expectedLines} lines, and exited with ${code}`);
  return { firstLineMs, totalMs: performance.now() - startedAtMs, clientPeakMiB };
}

export function formatCommandTiming(timing: CommandTiming): string {
  const round = (key: keyof CommandTiming) => timing[key].toFixed(0);
  return (
    `kubelab logs, ${timing.lines} lines: the first after ${round('firstLineMs')} ms, all after ${round('totalMs')} ms; ` +
    `client ${round('clientPeakMiB')} MiB; history-0 ${round('historyPeakMiB')} MiB, ${round('historyCpuMs')} ms of CPU time`
  );
}
