import {
  type ClusterOptions,
  components,
  containerAddress,
  containerRanges,
  processLayoutOf,
  topologyOf,
} from '@kubelab/supervisor/cluster';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { type ClusterLayout, instancesOf, type Network } from '@kubelab/topology';
import type { Address } from '@kubelab/world';

/**
 * Describes the cluster that a backup is restored into. The backup's objects are rewritten to match these
 * settings.
 */
export interface RestoreTarget {
  /** Each range is a comma-separated list with one CIDR per IP family. */
  readonly network: Pick<Network, 'serviceCidr' | 'loadBalancerCidr' | 'podCidr'>;
  readonly nodes: readonly string[];
  /** Per-instance settings, such as a node's labels and taints. */
  readonly instanceSettings: ClusterOptions['own'];
  readonly caPem: string;
  readonly volumeDirectory: ClusterLayout['settings']['volumeDirectory'];
  readonly nodesShareFiles: boolean;
}

export function restoreTargetOf(cluster: ClusterOptions, caPem: string): RestoreTarget {
  const nodes = instanceNames(cluster, 'kubelet');
  const { own: instanceSettings } = cluster;
  if (cluster.containers === true)
    return {
      network: containerRanges,
      nodes,
      instanceSettings,
      caPem,
      volumeDirectory: '/data/volumes',
      nodesShareFiles: false,
    };
  const { network, settings } = processLayoutOf(cluster);
  return {
    network,
    nodes,
    instanceSettings,
    caPem,
    volumeDirectory: settings.volumeDirectory,
    nodesShareFiles: true,
  };
}

/** Returns the peer address of each member of the restored etcd cluster, by name. */
export function etcdPeerAddresses(cluster: ClusterOptions): Record<string, Address> {
  const instances =
    cluster.containers === true
      ? instancesOf(topologyOf(cluster)).map((instance) => ({
          name: instance.name,
          kind: instance.description.kind,
          listen: containerAddress(instance, 'wire'),
        }))
      : components(cluster);
  const remainingMembers = instances.filter(
    ({ name, kind }) => kind === 'etcd-raft' && cluster.own?.[name]?.phase !== 'leaving',
  );
  return Object.fromEntries(remainingMembers.map(({ name, listen }) => [name, listen]));
}
