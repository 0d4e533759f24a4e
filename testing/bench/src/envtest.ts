import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createEnvironment, waitUntil } from '@kubelab/cli/envtest-driver';
import { describeMachine } from './machine.js';
import { median } from './median.js';

interface EnvtestOptions {
  readonly root: string;
  readonly rounds: number;
  readonly json: boolean;
  /** A folder with the real etcd and kube-apiserver. */
  readonly assets: string | undefined;
}

interface RoundResult {
  readonly readyMs: number;
  readonly stopMs: number;
  readonly memoryMiB: number;
}

/**
 * Measures the start time, stop time and memory of etcd and the apiserver, launched as controller-runtime's
 * envtest launches them. The configurations run alternately. The first round is a warm-up and is not counted.
 */
export async function benchEnvtest({ root, rounds, json, assets }: EnvtestOptions): Promise<void> {
  const tempDirectory = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  const configurations: { name: string; folder: string; env: object; roundResults: RoundResult[] }[] = [
    { name: 'kubelab', folder: tempDirectory, env: {}, roundResults: [] },
    {
      name: 'kubelab, all controllers',
      folder: tempDirectory,
      env: { KUBELAB_ENVTEST_CONTROLLERS: 'all' },
      roundResults: [],
    },
  ];
  if (assets !== undefined)
    configurations.push({ name: 'etcd and kube-apiserver', folder: assets, env: {}, roundResults: [] });
  try {
    // `kubelab envtest` writes kubelab's replacements for the etcd and kube-apiserver executables into the
    // directory.
    execFileSync(process.execPath, [join(root, 'dist/kubelab.mjs'), 'envtest', '--directory', tempDirectory]);
    for (let round = 0; round <= rounds; round += 1)
      for (const { folder, env, roundResults } of configurations)
        roundResults.push(await measureRound(folder, env));
  } finally {
    rmSync(tempDirectory, { recursive: true, force: true });
  }
  const figures = configurations.map(({ name, roundResults }) => {
    const medianOf = (metric: keyof RoundResult) =>
      Math.round(median(roundResults.slice(1).map((round) => round[metric])));
    return {
      name,
      readyMs: medianOf('readyMs'),
      stopMs: medianOf('stopMs'),
      memoryMiB: medianOf('memoryMiB'),
    };
  });
  const machineInfo = describeMachine(root);
  const lines = figures.map(
    ({ name, readyMs, stopMs, memoryMiB }) =>
      `${name.padEnd(26)}ready in ${readyMs} ms, stopped in ${stopMs} ms, ${memoryMiB} MiB`,
  );
  const report = json
    ? JSON.stringify({ ...machineInfo, figures })
    : [`${machineInfo.machine}, ${machineInfo.commit}`, ...lines].join('\n');
  process.stdout.write(`${report}\n`);
}

async function measureRound(folder: string, env: object): Promise<RoundResult> {
  const { startEtcd, startApiserver, callApi, stop } = await createEnvironment(folder);
  try {
    const startedAtMs = performance.now();
    const etcd = await startEtcd();
    const apiserver = await startApiserver([], env);
    await waitUntil(
      'the namespace exists',
      async () => (await callApi('GET /api/v1/namespaces/default')).code === 200,
    );
    const readyMs = performance.now() - startedAtMs;
    const readResidentKiB = (pid: number | undefined) =>
      Number(execFileSync('ps', ['-o', 'rss=', '-p', String(pid)]));
    const memoryMiB = (readResidentKiB(etcd.child.pid) + readResidentKiB(apiserver.child.pid)) / 1024;
    const stopStartedAtMs = performance.now();
    await apiserver.stop();
    await etcd.stop();
    return { readyMs, stopMs: performance.now() - stopStartedAtMs, memoryMiB };
  } finally {
    await stop();
  }
}
