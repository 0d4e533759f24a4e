// Adds, removes and replaces etcd members and nodes in a running cluster. The tests build on each other. The
// supervisor is the process that starts the components and carries out these changes.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { untilPodsReady, writeClusterIpEcho } from '../src/echo.js';
import { listNames, startWriteLoad } from '../src/load.js';
import { until } from '../src/run.js';

const cluster = testCluster({ port: 29_043 });
const kubectl = cluster.kubectl();
const waitOptions = { timeoutMs: 90_000, everyMs: 500 };
const timeout = 240_000;
const dataPathOf = (name: string) => join(cluster.dataDirectory, name);
let acknowledgedWrites: string[] = [];

t.teardown(() => cluster.remove());

async function listComponentNames(kind: string): Promise<string[]> {
  return (await cluster.components()).flatMap((component) =>
    component.kind === kind ? [component.name] : [],
  );
}

/** Waits for the result of the consistency checker (`kubelab verdict`), and stops the checker. */
async function finishConsistencyCheck(): Promise<string> {
  const { state } = await until(
    'the consistency checker has a result',
    async () => {
      const verdict = JSON.parse((await cluster.kubelabResult('verdict', '-o', 'json')).stdout);
      return verdict.state !== 'watching' && verdict;
    },
    waitOptions,
  );
  await cluster.kubelab('verdict', 'stop');
  return state;
}

t.test(
  'under load, the cluster grows to 5 members and 4 nodes, and shrinks again',
  { timeout },
  async (t) => {
    await cluster.up('--without', 'dashboard,dns');
    await kubectl('apply', '-f', writeClusterIpEcho(cluster.dataDirectory));
    await untilPodsReady(kubectl, 3);
    await cluster.kubelab('verdict', 'start');
    const writes = startWriteLoad(
      async (name) => void (await kubectl('create', 'configmap', name)),
      'write',
      200,
    );
    t.teardown(() => writes.stop());
    const smallNodeFlags = ['--cpu', '500m', '--zone', 'b', '--label', 'node-role.kubernetes.io/edge='];
    for (const args of [
      ['member'],
      ['member'],
      ['node', ...smallNodeFlags],
      ['node', '--taint', 'a:PreferNoSchedule'],
    ])
      await cluster.kubelab('add', ...args);
    t.equal((await listComponentNames('etcd-raft')).length, 5);
    const node = await kubectl.json('get', 'node', 'node-3');
    t.equal(node.at('status.allocatable.cpu'), '500m');
    t.match(node.at('metadata.labels'), {
      'topology.kubernetes.io/zone': 'b',
      'node-role.kubernetes.io/edge': '',
    });

    const leader = (await cluster.waitForRole('etcd-raft', 'leader')).name;
    const removedMembers = [leader, leader === 'etcd-raft-0' ? 'etcd-raft-1' : 'etcd-raft-0'];
    for (const name of [...removedMembers, 'node-1']) await cluster.kubelab('remove', name);
    await untilPodsReady(kubectl, 3);
    await cluster.kubelab('remove', 'node-2');
    const members = await listComponentNames('etcd-raft');
    t.strictSame([members.length, members.filter((name) => removedMembers.includes(name))], [3, []]);
    t.strictSame([...(await listNames(kubectl, 'nodes'))], ['node-3', 'node-4']);
    await untilPodsReady(kubectl, 3);
    t.equal(await finishConsistencyCheck(), 'clean');

    // For a successful write, `what` is the ConfigMap's name.
    acknowledgedWrites = writes.attempts.filter(({ ok }) => ok).map(({ what }) => what);
    await cluster.kubelab('backup', dataPathOf('backup.tar'));
    t.ok(acknowledgedWrites.length > 10, `${acknowledgedWrites.length} writes`);
  },
);

t.test(
  'after two members have lost their disks, the backup brings back every write',
  { timeout },
  async (t) => {
    const lostMembers = (await listComponentNames('etcd-raft')).slice(0, 2);
    for (const name of lostMembers) {
      await cluster.kubelab('stop', name);
      rmSync(dataPathOf(name), { recursive: true });
    }
    t.match(
      (await cluster.kubelabResult('replace', `${lostMembers[0]}`)).stderr,
      /kubelab .*status' shows how to recover/,
    );
    await cluster.kubelab('restore', dataPathOf('backup.tar'), '--yes');
    await cluster.untilReady();
    const storedNames = await listNames(kubectl, 'configmaps');
    t.strictSame(
      acknowledgedWrites.filter((name) => !storedNames.has(name)),
      [],
    );
    await cluster.kubelab('verdict', 'start');
    t.equal(await finishConsistencyCheck(), 'clean');
  },
);

t.test(
  'a drain waits for a PodDisruptionBudget, and resumes after the supervisor is killed and restarted',
  { timeout },
  async (t) => {
    await kubectl(
      'run',
      'alone',
      '--image=kubelab/echo',
      '--overrides={"apiVersion":"v1","spec":{"nodeName":"node-3"}}',
    );
    t.match(
      (await cluster.kubelabResult('remove', 'node-3')).stderr,
      /no controller would replace \(default\/alone\)/,
    );
    await kubectl('delete', 'pod', 'alone', '--now');
    await kubectl('create', 'poddisruptionbudget', 'echo', '--selector=app=echo', '--min-available=3');
    const node = (await untilPodsReady(kubectl, 3))[0]?.node ?? '';
    await cluster.kubelab('remove', node, '--no-wait');
    const getStatusOutput = async () => (await cluster.kubelabResult('status')).stdout;
    await until(
      'the disruption budget blocks the drain',
      async () => /is leaving.*disruption budget/.test(await getStatusOutput()),
      waitOptions,
    );

    const [member = ''] = await listComponentNames('etcd-raft');
    await cluster.kubelab('replace', member, '--no-wait');
    process.kill(Number(readFileSync(dataPathOf('supervisor.pid'), 'utf8')), 'SIGKILL');
    writeFileSync(dataPathOf('cluster.yaml'), 'apiservers: 1\nschedulers: 1\nwithout: [dashboard]\n');
    await cluster.up('--config', dataPathOf('cluster.yaml'));
    await kubectl('delete', 'poddisruptionbudget', 'echo');
    await until(
      'all membership changes are complete',
      async () => !/ is (leaving|joining|being)/.test(await getStatusOutput()),
      waitOptions,
    );
    t.strictSame([...(await listNames(kubectl, 'nodes'))], [node === 'node-3' ? 'node-4' : 'node-3']);
    const namesByKind = await Promise.all(['etcd-raft', 'apiserver', 'dns'].map(listComponentNames));
    t.strictSame(
      namesByKind.map((names) => names.length),
      [3, 1, 2],
    );
    await cluster.untilReady();
  },
);
