import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { isMetrics, type LibraryMetrics } from './metrics.js';

const coldRounds = 10;

/**
 * Benchmarks the library's `startCluster()`. Each cold start runs in a new process. The last process also
 * measures warm starts, memory and idle CPU.
 */
export async function benchLibrary({ root, json }: { root: string; json: boolean }): Promise<void> {
  const roundResults: LibraryMetrics[] = [];
  for (let round = 1; round <= coldRounds; round += 1)
    roundResults.push(measureLibrary(root, round === coldRounds ? 'all' : 'cold'));
  const lastRound = roundResults.at(-1);
  if (lastRound === undefined) throw new Error('no round was measured');
  const metrics = {
    ...describeMachine(root),
    importMs: median(roundResults.map(({ importMs }) => importMs)),
    coldMs: median(roundResults.map(({ coldMs }) => coldMs)),
    warmMs: median(lastRound.warmMs),
    warmMaxMs: Math.max(...lastRound.warmMs),
    stopMs: median(lastRound.stopMs),
    sideBySideMs: lastRound.sideBySideMs,
    memoryBytes: lastRound.memoryBytes,
    idleCpuPercent: lastRound.idleCpuPercent,
  };
  if (json) process.stdout.write(`${JSON.stringify(metrics)}\n`);
  else process.stdout.write(formatReport(metrics));
}

/** Runs one round in a new process. The mode 'cold' times only the import and the first cluster start. */
export function measureLibrary(root: string, mode: 'cold' | 'all'): LibraryMetrics {
  // `--against` also measures older commits, which have this workspace at the top level.
  const workspace = existsSync(join(root, 'testing/bench')) ? 'testing/bench' : 'bench';
  const script = join(root, workspace, 'dist/src/library/driver-main.js');
  const result = spawnSync(process.execPath, ['--expose-gc', script, mode], {
    encoding: 'utf8',
    timeout: 120_000,
  });
  const metrics: unknown = result.status === 0 ? JSON.parse(result.stdout) : undefined;
  if (!isMetrics(metrics)) throw new Error(`the measurement failed: ${result.stderr}`);
  return metrics;
}

function formatReport(
  metrics: Omit<LibraryMetrics, 'warmMs' | 'stopMs'> &
    ReturnType<typeof describeMachine> & {
      readonly warmMs: number;
      readonly warmMaxMs: number;
      readonly stopMs: number;
    },
): string {
  const formatMs = (value: number) => `${value.toFixed(0)} ms`;
  const rows: readonly (readonly [string, string])[] = [
    ["import 'kubelab'", formatMs(metrics.importMs)],
    ['startCluster() to the first response, first in a process (p50 of 10)', formatMs(metrics.coldMs)],
    [
      'the same, later ones (p50 of 10; longest)',
      `${formatMs(metrics.warmMs)}; ${formatMs(metrics.warmMaxMs)}`,
    ],
    ['stop() (p50 of 10)', formatMs(metrics.stopMs)],
    ['10 side by side, until all have responded', formatMs(metrics.sideBySideMs)],
    ['memory a cluster, of 10 (heap and buffers)', `${(metrics.memoryBytes / 2 ** 20).toFixed(1)} MiB`],
    ['CPU usage of an idle cluster, of 10', `${metrics.idleCpuPercent.toFixed(2)} %`],
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`);
  return `${metrics.machine}, ${metrics.commit}\n${lines.join('\n')}\n`;
}
