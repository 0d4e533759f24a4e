import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeNames } from '@kubelab/kubelet';
import t, { type Test } from 'tap';
import { isBrief } from '../src/brief.js';
import { root, testCluster } from '../src/cluster.js';
import {
  checkAmounts,
  checkRow,
  heal,
  inject,
  patience,
  startServer,
} from '../src/fault-contract/on-cluster.js';
import { observeOnHosts } from '../src/fault-contract/on-hosts.js';
import { type ContractRow, contract, hitsNode, withContractTable } from '../src/fault-contract/table.js';
import { mustRun, sleep, until } from '../src/run.js';

const rows = contract.filter(({ name }) => !isBrief || ['power-off', 'pause-pod', 'kill-pod'].includes(name));
const isRoot = process.getuid?.() === 0;

async function startCluster(t: Test, nodes: number, proxyMode: string) {
  const processes = testCluster({ port: 9_143, nodes });
  t.teardown(() => processes.remove());
  const config = join(processes.dataDirectory, 'small.json');
  const shape = {
    members: 1,
    apiservers: 1,
    schedulers: 1,
    controllerManagers: 1,
    without: ['cloud-controller-manager'],
  };
  writeFileSync(config, JSON.stringify({ apiVersion: 'kubelab.dev/v1', kind: 'Cluster', ...shape }));
  const up = () => processes.up('--runtime', 'namespace', '--proxy-mode', proxyMode, '--config', config);
  await up();
  return { ...processes, up, kubectl: processes.kubectl() };
}

t.test('the manual has the contract', async (t) => {
  const page = readFileSync(join(root, 'docs/chaos.md'), 'utf8');
  t.match(page, '| `power-off node-2` |');
  t.equal(page, withContractTable(page), "run 'npm run generate'");
});

if (!isBrief) {
  t.test('plain Linux hosts keep the contract', async (t) => {
    if (!isRoot) return void t.pass(t.name, { skip: 'needs root' });
    await Promise.all(rows.map(async (row) => t.strictSame(await observeOnHosts(row), row.peer, row.name)));
  });
}

for (const proxyMode of isBrief ? ['userspace'] : ['userspace', 'nftables']) {
  t.test(`the ${proxyMode} proxy mode keeps the contract`, async (t) => {
    // Rows run in parallel: pod faults on node-1, and each node fault on a node of its own.
    const waves = [rows.filter(({ hitsProxy }) => !hitsProxy), rows.filter(({ hitsProxy }) => hitsProxy)];
    const nodeOf = (wave: readonly ContractRow[], row: ContractRow) =>
      `node-${2 + wave.filter(hitsNode).indexOf(row)}`;
    const cluster = await startCluster(
      t,
      1 + Math.max(...waves.map((wave) => wave.filter(hitsNode).length)),
      proxyMode,
    );
    await startServer(cluster, 'client', 'node-1');
    for (const wave of waves)
      await Promise.all(wave.map((row) => checkRow(t, cluster, row, nodeOf(wave, row))));
    if (!isBrief) await checkAmounts(t, cluster);
  });
}

if (!isBrief) {
  t.test('healing works after chaos-0, the kubelet or the whole cluster was killed', async (t) => {
    if (!isRoot) return void t.pass(t.name, { skip: 'needs root' });
    const cluster = await startCluster(t, 2, 'userspace');
    const { kubelab, kubectl } = cluster;
    const nodesOf = { frozen: 'node-1', cut: 'node-1', lost: 'node-2' };
    await Promise.all(Object.entries(nodesOf).map(([name, node]) => startServer(cluster, name, node)));
    const pidOf = async (name: string) => String((await cluster.component(name)).pid);
    const names = ['node-1', 'node-2'].map((node) => nodeNames(join(cluster.dataDirectory, node)).bridge);
    const state = async (...enter: string[]) => {
      const network = await mustRun('env', [...enter, 'sh', '-c', 'nft list tables; ip route']);
      const processes = await mustRun('ps', ['-eww', '-o', 'state,args']);
      return {
        tables: names.filter((name) => network.includes(`${name}-cut`)).length,
        routes: names.filter((name) => network.includes(`dev ${name} `)).length,
        frozen: processes.match(/^T .*\/state\/started$/gm)?.length ?? 0,
      };
    };
    const stateInside = async () => state('nsenter', '--net', '--target', await pidOf('etcd-raft-0'));
    const broken = { tables: 2, routes: 1, frozen: 1 };
    const clean = { tables: 0, routes: 0, frozen: 0 };
    const injectAll = async () => {
      await until(
        'the pods are ready',
        () => kubectl('wait', '--for=condition=Ready', 'pods', '--all'),
        patience,
      );
      const ids: string[] = [];
      for (const command of ['pause pod/frozen', 'isolate server=cut', 'power-off node-of/lost']) {
        ids.push((await until(command, () => inject(cluster, command), patience)).id);
      }
      t.strictSame(await stateInside(), broken);
      return () => Promise.all(ids.map((id) => heal(cluster, id)));
    };

    let healAll = await injectAll();
    for (const name of ['chaos-0', 'node-1']) process.kill(Number(await pidOf(name)), 'SIGKILL');
    await until('the kubelet is back', () => kubectl('logs', 'cut'), patience);
    t.strictSame(await stateInside(), broken, 'the faults outlast the kubelet and chaos-0');
    await healAll();
    t.strictSame(await stateInside(), clean);

    healAll = await injectAll();
    const supervisor = Number(await mustRun('ps', ['-o', 'ppid=', '-p', await pidOf('etcd-raft-0')]));
    const pids = (await cluster.components()).flatMap(({ pid }) => pid ?? []);
    for (const pid of [supervisor, ...pids]) process.kill(pid, 'SIGKILL');
    await sleep(1_000);
    await cluster.up();
    await healAll();
    t.strictSame(await stateInside(), clean, 'after a crash of the whole cluster');

    await injectAll();
    await kubelab('down');
    t.strictSame(await state(), clean, 'down leaves nothing');
  });
}
