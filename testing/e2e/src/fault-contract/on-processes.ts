// Checks that each fault has the effects that the fault contract (table.ts) specifies, on a cluster started
// by `kubelab up`.
import type { Test } from 'tap';
import { isBriefRun } from '../brief.js';
import { testCluster, unreplicatedConfig } from '../cluster.js';
import { checkFaultEffects, checkMeasuredFaults, startServer } from './on-cluster.js';
import { type ContractRow, faultContract, isNodeFault } from './table.js';

interface ClusterOptions {
  readonly port: number;
  readonly proxyMode: 'userspace' | 'nftables';
}

const selectedRows = faultContract.filter(
  ({ name }) => !isBriefRun || ['power-off', 'pause-pod', 'kill-pod'].includes(name),
);

/** Starts an unreplicated cluster whose pods run in containers. */
export async function startCluster(
  t: Test,
  { port, nodes, proxyMode }: ClusterOptions & { readonly nodes: number },
) {
  const config = { ...unreplicatedConfig, without: ['cloud-controller-manager'] };
  const cluster = testCluster({ port, nodes, config });
  t.teardown(() => cluster.remove());
  const up = () => cluster.up('--runtime', 'namespace', '--proxy-mode', proxyMode);
  await up();
  return { ...cluster, up, kubectl: cluster.kubectl() };
}

/**
 * Tests the faults in parallel: pod faults on node-1, and each node fault on a separate node. Faults that
 * affect kube-proxy run in a second batch, because that proxy may serve other nodes too.
 */
export async function checkContract(t: Test, options: ClusterOptions): Promise<void> {
  const batches = [
    selectedRows.filter(({ affectsKubeProxy }) => !affectsKubeProxy),
    selectedRows.filter(({ affectsKubeProxy }) => affectsKubeProxy),
  ];
  // For a pod fault, indexOf returns -1, which selects node-1.
  const nodeOf = (batch: readonly ContractRow[], row: ContractRow) =>
    `node-${2 + batch.filter(isNodeFault).indexOf(row)}`;
  const nodes = 1 + Math.max(...batches.map((batch) => batch.filter(isNodeFault).length));
  const cluster = await startCluster(t, { ...options, nodes });
  await startServer(cluster, 'client', 'node-1');
  for (const batch of batches)
    await Promise.all(batch.map((row) => checkFaultEffects(t, cluster, row, nodeOf(batch, row))));
  if (!isBriefRun) await checkMeasuredFaults(t, cluster);
}
