// Tests what commands do and say when a cluster's directory is copied, moved or deleted, and when its host
// has a problem. The tests share one cluster and run in order.

import { copyFileSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { minimalConfig, root, testCluster } from '../src/cluster.js';
import { mustRun, run, until } from '../src/run.js';

t.setTimeout(600_000);
const scratch = mkdtempSync(join(tmpdir(), 'kubelab-host-'));
process.env.XDG_STATE_HOME = scratch;
const config = { ...minimalConfig, without: ['cloud-controller-manager', 'dns', 'history', 'dashboard'] };
const cluster = testCluster({ port: 28_543, nodes: 1, config });
const { dataDirectory } = cluster;
const wait = { timeoutMs: 60_000 };
const kubelabIn = (directory: string, ...args: readonly string[]) =>
  run(process.execPath, [join(root, 'dist/kubelab.mjs'), '--data', directory, ...args], wait);
const findProcesses = async () =>
  (
    await run(
      'sh',
      ['-c', 'grep -lsaF -- "$DIRECTORY/" /proc/[0-9]*/cmdline | xargs -r grep -lsaE "kubelab|dist/"'],
      { env: { DIRECTORY: dataDirectory } },
    )
  ).stdout;
const untilStopped = () => until('no process is left', async () => (await findProcesses()) === '', wait);
t.teardown(async () => {
  await cluster.remove();
  rmSync(scratch, { recursive: true, force: true });
});

t.test('commands for a copy leave the running original and its pods alone', async (t) => {
  await cluster.up();
  await cluster.kubectl()('create', 'deployment', 'web', '--image=kubelab/echo');
  await cluster.kubectl()('rollout', 'status', 'deployment/web', '--timeout=60s');
  const copy = join(scratch, 'copy');
  // Files may disappear during the copy, which makes cp exit with 1.
  await run('cp', ['-a', dataDirectory, copy]);
  for (const command of ['status', 'kill leader', 'kubectl get pods', 'env', 'chaos list', 'up --detach'])
    t.match(
      await kubelabIn(copy, ...command.split(' ')),
      { code: 1, stderr: `the cluster in ${dataDirectory};` },
      command,
    );
  t.match(await kubelabIn(copy, 'down', '--wipe'), { code: 0, stdout: 'no cluster was running' });
  await cluster.untilReady();
  t.equal(await cluster.kubectl()('exec', 'deployment/web', '--', 'echo', 'alive'), 'alive\n');
  t.match(await cluster.kubectl()('get', 'pods'), /Running +0 /);
});

t.test('status names a full etcd, and its remedy works', async (t) => {
  const scenario = join(scratch, 'quota.yaml');
  writeFileSync(scenario, 'title: quota\nsteps:\n  - store: leave 1 MiB\n  - sleep: 5m\n');
  writeFileSync(join(scratch, 'large'), 'x'.repeat(600_000));
  const running = cluster.kubelabInBackground('scenario', 'run', scenario);
  t.teardown(() => running.interrupt());
  let count = 0;
  const write = () =>
    cluster.kubelabResult(
      'kubectl',
      'create',
      'configmap',
      `large-${count++}`,
      `--from-file=${scratch}/large`,
    );
  await until('etcd is full', async () => (await write()).stderr.includes('space exceeded'), wait);
  t.match(await cluster.kubelabResult('status'), { code: 1, stdout: /NOSPACE.*doctor --clear-alarms/ });
  await cluster.kubelab('doctor', '--clear-alarms');
  await cluster.untilReady();
  t.equal((await write()).code, 0);
});

t.test('down stops a cluster whose certificates it cannot use', async (t) => {
  const other = join(scratch, 'other');
  t.equal((await kubelabIn(other, 'by-hand', 'certificates')).code, 0);
  for (const file of ['admin.crt', 'admin.key'])
    copyFileSync(join(other, 'pki', file), join(dataDirectory, 'pki', file));
  t.match(await cluster.kubelab('down'), 'the cluster is down');
  await untilStopped();
});

t.test('up names a low limit of open files without a stack trace', async (t) => {
  const script = 'ulimit -n 256 && exec "$0" "$1" --data "$2" up --detach';
  const result = await run(
    'sh',
    ['-c', script, process.execPath, join(root, 'dist/kubelab.mjs'), dataDirectory],
    wait,
  );
  t.match(result, { code: 1, stderr: /^kubelab: the limit of open files is 256, .*ulimit.*\n$/ });
});

t.test('a cluster stops when its directory is moved or deleted, and says why', async (t) => {
  await cluster.up();
  const moved = join(scratch, 'moved');
  renameSync(dataDirectory, moved);
  await untilStopped();
  await until('the old path is free', async () => !existsSync(dataDirectory), wait);
  t.match((await cluster.kubelabResult('status')).stderr, `was moved to ${moved}`);
  renameSync(moved, dataDirectory);
  await cluster.up();
  await mustRun('sh', ['-c', 'rm -rf "$0" || true', dataDirectory]);
  await untilStopped();
  t.match((await cluster.kubelabResult('down')).stderr, /stopped by itself .* was deleted/);
});
