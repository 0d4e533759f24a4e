import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { type TestCluster, testCluster } from '@kubelab/e2e';
import { describeMachine } from './machine.js';
import { median } from './median.js';

const port = 19_443;
/** The pause between failover rounds, so that the killed member can rejoin. */
const recoveryMs = 3_000;

/** Returns the time until a new cluster with this machine's default runtime is ready. */
export async function measureStartupMs(root: string): Promise<number> {
  const cluster = testCluster({ root, port, usesDefaultRuntime: true });
  try {
    const startedAtMs = performance.now();
    await cluster.up();
    return performance.now() - startedAtMs;
  } finally {
    await cluster.remove();
  }
}

/** Kills the Raft leader and returns the milliseconds until kubectl can write again. */
export async function measureFailoverMs(cluster: TestCluster, round: number): Promise<number> {
  // Sends the signal directly, because `kubelab kill leader` blocks until a new leader is elected.
  const leader = await cluster.waitForRole('etcd-raft', 'leader');
  if (leader.pid === null) throw new Error('the leader has no process');
  process.kill(leader.pid, 'SIGKILL');
  const killedAtMs = performance.now();
  for (let attempt = 0; ; attempt += 1) {
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `bench-${round}-${attempt}` },
    });
    const result = spawnSync('kubectl', ['create', '-f', '-'], {
      input: manifest,
      env: { ...process.env, KUBECONFIG: cluster.kubeconfig },
    });
    if (result.status === 0) return performance.now() - killedAtMs;
    if (performance.now() - killedAtMs > 30_000) throw new Error(`no write went through: ${result.stderr}`);
  }
}

function printReport(root: string, name: string, durationsMs: readonly number[], json: boolean): void {
  const machineInfo = describeMachine(root);
  const medianMs = Math.round(median(durationsMs));
  const rounds = durationsMs.map((value) => Math.round(value));
  if (json) process.stdout.write(`${JSON.stringify({ name, ...machineInfo, medianMs, rounds })}\n`);
  else
    process.stdout.write(
      `${name}: median ${medianMs} ms (rounds: ${rounds.join(', ')} ms)\n${machineInfo.machine}, commit ${machineInfo.commit}\n`,
    );
}

/**
 * Measures a cluster whose components run as local processes: how long it takes to start, or to accept writes
 * again after its leader was killed.
 */
export async function benchCluster(
  root: string,
  scenario: 'start' | 'failover',
  options: { readonly rounds: number; readonly json: boolean },
): Promise<void> {
  const durationsMs: number[] = [];
  if (scenario === 'start') {
    for (let round = 0; round < options.rounds; round += 1) durationsMs.push(await measureStartupMs(root));
    return printReport(root, 'up to ready', durationsMs, options.json);
  }
  const cluster = testCluster({ root, port, usesDefaultRuntime: true });
  try {
    await cluster.up();
    for (let round = 0; round < options.rounds; round += 1) {
      durationsMs.push(await measureFailoverMs(cluster, round));
      await sleep(recoveryMs);
    }
  } finally {
    await cluster.remove();
  }
  printReport(
    root,
    'leader killed to next write (with the time kubectl itself takes)',
    durationsMs,
    options.json,
  );
}
