import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { measureSeconds } from './images/commands.js';
import { BenchCluster } from './workloads/bench-cluster.js';

const podCount = 150;
/** The wait before the backup, because components stay busy after the pods become ready. */
const settleMs = 5_000;

/** Times `kubelab restore` in a running cluster of processes, whose pods are on hollow nodes. */
export async function measureRestore(checkout: string): Promise<[title: string, value: number]> {
  const cluster = new BenchCluster(checkout);
  const { processes } = cluster;
  const backupFile = join(processes.dataDirectory, 'backup.tar');
  try {
    await cluster.up(0, 5);
    await processes.kubelab(
      'kubectl',
      'create',
      'deployment',
      'pause',
      '--image=pause',
      `--replicas=${podCount}`,
    );
    await processes.kubelab('kubectl', 'rollout', 'status', 'deployment/pause');
    await sleep(settleMs);
    await processes.kubelab('backup', backupFile);
    const seconds = await measureSeconds(() => processes.kubelab('restore', '--yes', backupFile));
    return [`restore without Docker, ${podCount} pods, s`, seconds];
  } finally {
    await cluster.remove();
  }
}
