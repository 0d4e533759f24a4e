// Tests the `reload` service with the edits of docs/tasks/changing-components.md.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isBriefRun } from '../src/brief.js';
import { readExperiments } from '../src/reload-experiments.js';
import { run, until } from '../src/run.js';
import { type ClusterTest, type ComposeCluster, waitTimeoutMs } from './compose-cluster.js';

const { scheduler, raft } = readExperiments();

function reload({ checkout, env }: ComposeCluster) {
  return run('docker', ['compose', 'run', '--rm', 'reload'], {
    cwd: checkout,
    env,
    timeoutMs: 3 * waitTimeoutMs,
  });
}

/** Reloads with an edit, which is then undone in the checkout. Also returns the components that restarted. */
async function reloadEdit(cluster: ComposeCluster, { file, before, after }: typeof scheduler) {
  const path = join(cluster.checkout, file);
  const source = readFileSync(path, 'utf8');
  const startedAtMs = Date.now();
  writeFileSync(path, source.replace(before, after));
  const result = await reload(cluster).finally(() => writeFileSync(path, source));
  const { components }: { components: { name: string; startTime: string }[] } = JSON.parse(
    (await cluster.runKubelabScript(['status', '-o', 'json'])).stdout,
  );
  const restarted = components
    .filter(({ startTime }) => Date.parse(startTime) > startedAtMs)
    .map(({ name }) => name);
  return { restarted: restarted.join(), ...result };
}

const schedulerTest: ClusterTest = {
  title: 'reload rejects compile errors, and restarts only the edited scheduler',
  run: async (t, cluster) => {
    for (const after of ['(', 'misspelled'])
      t.match(await reloadEdit(cluster, { ...scheduler, after }), {
        code: 1,
        stderr: /topology-spread\.ts.*keeps running/s,
        restarted: /^$/,
      });
    t.match(await reloadEdit(cluster, scheduler), { code: 0, restarted: /^scheduler-0,scheduler-1$/ });
    await cluster.kubectl('create', 'deployment', 'packed', '--image=kubelab/echo', '--replicas=4');
    const listNodes = async () =>
      (await cluster.kubectl('get', 'pods', '-l', 'app=packed', '-o', 'jsonpath={..nodeName}')).split(' ');
    await until('the pods have nodes', async () => (await listNodes()).length === 4, {
      timeoutMs: waitTimeoutMs,
    });
    t.equal(new Set(await listNodes()).size, 1);
    await cluster.kubectl('delete', 'deployment', 'packed');
    t.match(await reload(cluster), { code: 0, stdout: /scheduler-0 runs the new code/ });
  },
};

const raftTest: ClusterTest = {
  title: 'the consistency check catches a reloaded Raft bug, and passes after the edit is undone',
  run: async (t, cluster) => {
    const check = () => cluster.runKubelabScript(['check', '--duration=10s', '--faults=none']);
    t.match(await reloadEdit(cluster, raft), { code: 0, restarted: /^(etcd-raft-\d,?){3}$/ });
    t.match(await check(), { code: 1, stdout: /violat/i });
    t.match(await reload(cluster), { code: 0 });
    t.match(await check(), { code: 0 });
  },
};

export const reloadTests: readonly ClusterTest[] = isBriefRun ? [schedulerTest] : [schedulerTest, raftTest];
