// Builds the configuration of a failover test's temporary cluster.

import { nodesMax } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { listOf, valueAt } from '@kubelab/world/helpers';
import { clientLabelKey, exitCodes, type FailoverTest } from '../contract.js';
import { clientNode } from './client-node.js';
import { type Machine, planNodes } from './node-plan.js';
import { podGroupsOf } from './placement.js';

type ClusterConfig = FailoverTest['cluster'];

/** Applies command-line flags to the test's `cluster`. Throws UsageError if they contradict strict mode. */
export function withOverrides(test: FailoverTest, overrides: ClusterConfig): FailoverTest {
  const { cluster, isStrict } = test;
  if ((isStrict || cluster.strict === 'true') && overrides.timings === 'kubelab')
    throw new UsageError(
      "a strict cluster uses Kubernetes' timings; omit --timings kubelab",
      exitCodes.invalid,
    );
  return { ...test, cluster: { ...cluster, ...overrides } };
}

/** For a test with a client, plans worker nodes that fit the application, and adds the client's own node. */
export function buildClusterConfig(test: FailoverTest, machine: Machine): ClusterConfig {
  const config: ClusterConfig = { ...test.cluster, ...(test.isStrict && { strict: true }) };
  if (test.client === undefined) return config;
  const requestedNodes =
    config.nodes ?? planNodes(podGroupsOf(test.objects, test.namespace), machine, minimumWorkerCount(test));
  const nodes = typeof requestedNodes === 'number' ? Array(requestedNodes).fill({}) : listOf(requestedNodes);
  if (nodes.some((node) => valueAt(node, 'labels', clientLabelKey) !== undefined))
    return { ...config, nodes };
  if (nodes.length >= nodesMax)
    throw new UsageError(`the test adds a node for its client; set cluster.nodes to ${nodesMax - 1} or less`);
  return { ...config, nodes: [...nodes, clientNode] };
}

function minimumWorkerCount({ objects, cases }: FailoverTest): number {
  // An operator's pods are unknown before it runs. Assume three replicas and a spare.
  if (objects.some(({ kind }) => kind === 'CustomResourceDefinition')) return 4;
  // Custom scenario steps may refer by name to any of the default test cluster's three nodes.
  return cases.some(({ name }) => name === 'steps') ? 3 : 2;
}
