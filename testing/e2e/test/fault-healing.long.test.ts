// Tests that injected faults can still be removed (healed) after crashes. chaos-0 is the component that
// injects faults.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { nodeResourceNames } from '@kubelab/kubelet';
import t from 'tap';
import { heal, inject, startServer, waitOptions } from '../src/fault-contract/on-cluster.js';
import { startCluster } from '../src/fault-contract/on-processes.js';
import { mustRun, until } from '../src/run.js';

t.test('healing works after chaos-0, the kubelet or the whole cluster was killed', async (t) => {
  if (process.getuid?.() !== 0) return void t.pass(t.name, { skip: 'needs root' });
  const cluster = await startCluster(t, { port: 7_943, nodes: 2, proxyMode: 'userspace' });
  const { kubelab, kubectl } = cluster;
  // The pod `frozen` will be paused, `cut` will be isolated from the network, and the node of `lost` will be
  // powered off.
  const nodeByPod = { frozen: 'node-1', cut: 'node-1', lost: 'node-2' };
  await Promise.all(Object.entries(nodeByPod).map(([name, node]) => startServer(cluster, name, node)));
  const pidOf = async (name: string) => String((await cluster.component(name)).pid);
  const bridges = ['node-1', 'node-2'].map(
    (node) => nodeResourceNames(join(cluster.dataDirectory, node)).bridge,
  );
  /** Counts what the faults change on the host: nftables tables, routes and stopped processes. */
  const countFaultEffects = async (...commandPrefix: string[]) => {
    const networkState = await mustRun('env', [...commandPrefix, 'sh', '-c', 'nft list tables; ip route']);
    const processes = await mustRun('ps', ['-eww', '-o', 'state,args']);
    return {
      tables: bridges.filter((name) => networkState.includes(`${name}-cut`)).length,
      routes: bridges.filter((name) => networkState.includes(`dev ${name} `)).length,
      frozen: processes.match(/^T .*\/state\/started$/gm)?.length ?? 0,
    };
  };
  const countFaultEffectsInCluster = async () =>
    countFaultEffects('nsenter', '--net', '--target', await pidOf('etcd-raft-0'));
  const effectsOfAllFaults = { tables: 2, routes: 1, frozen: 1 };
  const noEffects = { tables: 0, routes: 0, frozen: 0 };
  /** Injects three faults, checks their effects, and returns a function that heals them. */
  const injectAll = async () => {
    await until(
      'the pods are ready',
      () => kubectl('wait', '--for=condition=Ready', 'pods', '--all'),
      waitOptions,
    );
    const faultIds: string[] = [];
    for (const command of ['pause pod/frozen', 'isolate server=cut', 'power-off node-of/lost']) {
      faultIds.push((await until(command, () => inject(cluster, command), waitOptions)).id);
    }
    t.strictSame(await countFaultEffectsInCluster(), effectsOfAllFaults);
    return () => Promise.all(faultIds.map((id) => heal(cluster, id)));
  };

  let healAll = await injectAll();
  for (const name of ['chaos-0', 'node-1']) process.kill(Number(await pidOf(name)), 'SIGKILL');
  await until('the kubelet is back', () => kubectl('logs', 'cut'), waitOptions);
  t.strictSame(
    await countFaultEffectsInCluster(),
    effectsOfAllFaults,
    'the faults outlive the kubelet and chaos-0',
  );
  await healAll();
  t.strictSame(await countFaultEffectsInCluster(), noEffects);

  healAll = await injectAll();
  const supervisorPid = Number(await mustRun('ps', ['-o', 'ppid=', '-p', await pidOf('etcd-raft-0')]));
  const pids = (await cluster.components()).flatMap(({ pid }) => pid ?? []);
  for (const pid of [supervisorPid, ...pids]) process.kill(pid, 'SIGKILL');
  // Unlike the folder in /proc, this link is gone for a zombie too.
  const areGone = async () => ![supervisorPid, ...pids].some((pid) => existsSync(`/proc/${pid}/exe`));
  await until('all processes have exited', areGone, waitOptions);
  await cluster.up();
  await healAll();
  t.strictSame(await countFaultEffectsInCluster(), noEffects, 'after a crash of the whole cluster');

  await injectAll();
  await kubelab('down');
  t.strictSame(await countFaultEffects(), noEffects, '`kubelab down` removes all fault effects');
});
