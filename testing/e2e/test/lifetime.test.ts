import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { minimalConfig, testCluster } from '../src/cluster.js';
import { curl } from '../src/http.js';
import { until } from '../src/run.js';

/**
 * Tests `kubelab up --until-exit-of PID`: the cluster must stop when its owner, such as a test or a script,
 * is killed.
 */
const port = 16_643;
const firstCluster = testCluster({ port, nodes: 1, config: minimalConfig });
const secondCluster = testCluster({ port, nodes: 1, config: minimalConfig });
t.teardown(async () => {
  await firstCluster.remove();
  await secondCluster.remove();
});

const isAlive = (pid: number): boolean => {
  try {
    // Count zombies as dead: they have exited, but have not been reaped yet.
    return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
};

t.test('the cluster stops with the process that it is bound to, and frees its ports', async (t) => {
  const owner = spawn('sleep', ['600']);
  t.teardown(() => owner.kill());
  await firstCluster.up('--until-exit-of', String(owner.pid));
  const kubectl = firstCluster.kubectl();
  await kubectl('create', 'deployment', 'web', '--image=kubelab/echo');
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
  const podIp = await kubectl('get', 'pods', '-o=jsonpath={.items[0].status.podIP}');
  // A container counts as ready when it has started, which is a moment before it listens.
  const { body } = await until('the pod responds', () => curl(`http://${podIp}:8080/`), {
    timeoutMs: 60_000,
  });
  const { pid: podPid }: { pid: number } = JSON.parse(body);
  const components = await firstCluster.components();
  const pids = [podPid, ...components.flatMap(({ pid }) => (pid === null ? [] : [pid]))];
  t.ok(pids.length > 5 && pids.every(isAlive));

  owner.kill('SIGKILL');
  // Start again immediately, like the second attempt of a killed test.
  await secondCluster.up();
  t.strictSame(pids.filter(isAlive), [], 'no component and no pod of the first cluster is left');
  t.notOk(existsSync(join(firstCluster.dataDirectory, 'supervisor.pid')), 'the supervisor shut down cleanly');
  await until(
    'the new cluster is ready',
    async () => (await secondCluster.components()).every(({ ready }) => ready),
    {
      timeoutMs: 60_000,
    },
  );
  const pods = await secondCluster.kubectl()('get', 'pods', '-o', 'name');
  t.equal(pods, '', 'the new cluster has no pods');
});
