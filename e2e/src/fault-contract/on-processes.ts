// Runs the contract on a cluster of `kubelab up`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { isBrief } from '../brief.js';
import { testCluster } from '../cluster.js';
import { checkAmounts, checkRow, startServer } from './on-cluster.js';
import { type ContractRow, contract, hitsNode } from './table.js';

interface ClusterChoice {
  readonly port: number;
  readonly proxyMode: 'userspace' | 'nftables';
}

const rows = contract.filter(({ name }) => !isBrief || ['power-off', 'pause-pod', 'kill-pod'].includes(name));

/** Starts a small control plane with containers. */
export async function startCluster(
  t: Test,
  { port, nodes, proxyMode }: ClusterChoice & { readonly nodes: number },
) {
  const processes = testCluster({ port, nodes });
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

/** Rows run in parallel: pod faults on node-1, and each node fault on a node of its own. */
export async function checkContract(t: Test, choice: ClusterChoice): Promise<void> {
  const waves = [rows.filter(({ hitsProxy }) => !hitsProxy), rows.filter(({ hitsProxy }) => hitsProxy)];
  const nodeOf = (wave: readonly ContractRow[], row: ContractRow) =>
    `node-${2 + wave.filter(hitsNode).indexOf(row)}`;
  const nodes = 1 + Math.max(...waves.map((wave) => wave.filter(hitsNode).length));
  const cluster = await startCluster(t, { ...choice, nodes });
  await startServer(cluster, 'client', 'node-1');
  for (const wave of waves)
    await Promise.all(wave.map((row) => checkRow(t, cluster, row, nodeOf(wave, row))));
  if (!isBrief) await checkAmounts(t, cluster);
}
