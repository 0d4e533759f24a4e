import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiCluster, sleep } from '../api/server.js';
import { machine } from '../machine.js';
import { processFigures } from '../workloads/process-figures.js';
import { churnDefinitions, churnTitle } from './churn.js';

const settleMs = 10_000;
/** For the apiserver. Kubernetes' default of 5 minutes would make the benchmark too slow. */
const compactionIntervalMs = 20_000;
/**
 * Old revisions are kept for two intervals. After that, the processes need time to
 * return freed memory to the system.
 */
const compactedAfterMs = 4 * compactionIntervalMs;

interface Row {
  readonly when: string;
  readonly storeBytes: number;
  readonly apiserverBytes: number;
}

/**
 * Measures the memory of one store member and one apiserver while 5.8 MB of CustomResourceDefinitions are
 * created and deleted eight times. History and caches may grow in between. After compaction, both processes
 * should use as much as at the start.
 */
export async function benchDefinitions({ root, json }: { root: string; json: boolean }): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  const cluster = await ApiCluster.create({
    ...{ root, directory, main: join(root, 'dist/apiserver.mjs') },
    args: ['--etcd-compaction-interval', `${compactionIntervalMs}ms`],
  });
  const rows: Row[] = [];
  const measure = (when: string) => {
    const [storeBytes = 0, apiserverBytes = 0] = cluster.pids.map((pid) => processFigures(pid).ownBytes);
    rows.push({ when, storeBytes, apiserverBytes });
  };
  try {
    await cluster.start();
    await sleep(settleMs);
    measure('start');
    await churnDefinitions(cluster, measure);
    await sleep(compactedAfterMs);
    measure('compacted');
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
  const about = machine(root);
  if (json) process.stdout.write(`${JSON.stringify({ name: 'definitions', ...about, rows })}\n`);
  else process.stdout.write(table(rows, about));
}

function table(rows: readonly Row[], about: { readonly machine: string; readonly commit: string }): string {
  const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(0).padStart(10);
  const lines = rows.map(
    ({ when, storeBytes, apiserverBytes }) => when.padEnd(12) + mib(storeBytes) + mib(apiserverBytes),
  );
  const head = `${'MiB, own'.padEnd(12)}${'store'.padStart(10)}${'apiserver'.padStart(10)}`;
  return `${[churnTitle, head, ...lines].join('\n')}\n${about.machine}, commit ${about.commit}\n`;
}
