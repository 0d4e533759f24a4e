import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiCluster } from '../api/api-cluster.js';
import { describeMachine } from '../machine.js';
import { readProcessMetrics } from '../workloads/process-metrics.js';
import { churnCrds, churnTitle } from './churn.js';

/** Time for the startup garbage to be collected. */
const settleMs = 50_000;
/**
 * The apiserver's etcd compaction interval. Kubernetes' default of 5 minutes would make the benchmark too
 * slow.
 */
const compactionIntervalMs = 20_000;
/**
 * The wait before the final measurement. Old revisions are retained for two compaction intervals. After that,
 * the processes need time to return freed memory to the system.
 */
const compactionWaitMs = 8 * compactionIntervalMs;

interface Row {
  /** The label of the sample, such as "round 3". */
  readonly when: string;
  /** The etcd member's memory without shared pages. `apiserverBytes` is the same for the apiserver. */
  readonly storeBytes: number;
  readonly apiserverBytes: number;
  /** Includes the pages that all Node.js processes share, as `ps` shows it. */
  readonly storeResidentBytes: number;
  readonly apiserverResidentBytes: number;
}

/**
 * Measures the memory of one etcd member and one apiserver while 5.8 MB of CustomResourceDefinitions are
 * created and deleted eight times. History and caches may grow in between. After compaction, both processes
 * should use as much as at the start.
 */
export async function benchCrdMemory({ root, json }: { root: string; json: boolean }): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  const cluster = await ApiCluster.create({
    root,
    directory,
    main: join(root, 'dist/apiserver.mjs'),
    args: ['--etcd-compaction-interval', `${compactionIntervalMs}ms`],
  });
  const rows: Row[] = [];
  const recordMemory = (when: string) => {
    const metrics = cluster.pids.map(readProcessMetrics);
    const [storeBytes = 0, apiserverBytes = 0] = metrics.map(({ ownBytes }) => ownBytes);
    const [storeResidentBytes = 0, apiserverResidentBytes = 0] = metrics.map((usage) => usage.residentBytes);
    rows.push({ when, storeBytes, apiserverBytes, storeResidentBytes, apiserverResidentBytes });
  };
  try {
    await cluster.start();
    await sleep(settleMs);
    recordMemory('start');
    await churnCrds(cluster, recordMemory);
    await sleep(compactionWaitMs);
    recordMemory('compacted');
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
  const machineInfo = describeMachine(root);
  if (json) process.stdout.write(`${JSON.stringify({ name: 'definitions', ...machineInfo, rows })}\n`);
  else process.stdout.write(formatTable(rows, machineInfo));
}

function formatTable(
  rows: readonly Row[],
  machineInfo: { readonly machine: string; readonly commit: string },
): string {
  const formatRow = (name: string, cells: readonly string[]) =>
    name.padEnd(12) + cells.map((cell) => cell.padStart(15)).join('');
  const lines = rows.map((row) => {
    const bytes = [row.storeResidentBytes, row.apiserverResidentBytes, row.storeBytes, row.apiserverBytes];
    return formatRow(
      row.when,
      bytes.map((amount) => (amount / 2 ** 20).toFixed(0)),
    );
  });
  const headerRow = formatRow('MiB', ['store', 'apiserver', 'store, own', 'apiserver, own']);
  return `${[churnTitle, headerRow, ...lines].join('\n')}\n${machineInfo.machine}, commit ${machineInfo.commit}\n`;
}
