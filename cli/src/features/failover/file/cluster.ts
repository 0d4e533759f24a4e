import type { YamlMap } from '@kubelab/api';
import { choice, plainValue } from '@kubelab/chaos-engine/scenario';
import { ipFamilyChoices, nodesMax, proxyModes } from '@kubelab/supervisor/cluster';
import { timingsNames } from '@kubelab/world';
import { listOf, propertiesOf } from '@kubelab/world/helpers';
import { clusterConfigOf } from '../../reshape/config-file.js';
import { clientKey, type FailoverTest } from '../contract.js';
import { fieldError, mapOf } from './values.js';

/** The subject is the application, so a test with a client gets the lightest control plane. */
const lightCluster = { nodes: 3, members: 1, apiservers: 1, schedulers: 1, controllerManagers: 1 };
const clientNode = { labels: { [clientKey]: 'true' }, taints: [`${clientKey}=true:NoSchedule`] };

/** Returns the file for `kubelab up --config`. It is written elsewhere, so its paths are made absolute. */
export function clusterOf(top: YamlMap, folder: string): FailoverTest['cluster'] {
  const map = mapOf(top, 'cluster');
  const { options, instances, without } = clusterConfigOf(map, folder);
  choice(map, 'runtime', ['namespace']);
  choice(map, 'proxyMode', proxyModes);
  choice(map, 'ipFamilies', ipFamilyChoices);
  choice(map, 'timings', timingsNames);
  if (without.includes('chaos'))
    throw fieldError(map, 'without', 'a test needs chaos-0, which injects the faults');
  if (
    Object.values(instances)
      .flat()
      .some(({ program }) => program !== undefined)
  )
    throw fieldError(
      top,
      'cluster',
      "start a cluster that has your own components with 'kubelab up', then use 'kubelab scenario run'",
    );
  const hasClient = top.fields.has('client');
  const cluster: Record<string, unknown> = {
    ...(hasClient && lightCluster),
    ...propertiesOf(plainValue(map)),
    ...Object.fromEntries(options.map(({ name, text }) => [name, text])),
    runtime: 'namespace',
  };
  if (!hasClient) return cluster;
  const nodes = typeof cluster.nodes === 'number' ? Array(cluster.nodes).fill({}) : listOf(cluster.nodes);
  // The suite knows its victim in advance, and runs the client elsewhere. Steps may hit any node.
  const needsClientNode = top.fields.has('steps') || nodes.length === 1;
  return needsClientNode && nodes.length < nodesMax ? { ...cluster, nodes: [...nodes, clientNode] } : cluster;
}
