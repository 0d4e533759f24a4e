import { defaultMembers, defaultNodes } from '@kubelab/supervisor/cluster';
import type { ClusterConfig } from '@kubelab/supervisor/config-file';
import { optionalKinds, scalableKinds } from '@kubelab/supervisor/kinds';
import {
  instanceNumbers,
  resizedInstanceNumbers,
  type TopologyOptions,
  withInstanceNumbers,
  withKind,
  withoutEtcdBootstrap,
  withoutKinds,
  withPhase,
  withSettings,
} from '@kubelab/supervisor/reconfigure';
import { descriptionOf, type InstanceSettings, nameOf } from '@kubelab/topology';

const defaults: TopologyOptions = { nodes: defaultNodes, members: defaultMembers };

/**
 * Applies a `--config` file to the cluster's topology. Component kinds that the file omits get their default
 * counts. If the cluster has run before, etcd members and nodes are marked `joining` or `leaving` as needed,
 * so that the supervisor adds and removes them safely.
 */
export function withConfig<T extends TopologyOptions>(
  cluster: T,
  config: ClusterConfig,
  hasRunBefore: boolean,
): T {
  let updatedCluster = optionalKinds
    .filter((kind) => !scalableKinds.some((scalableKind) => scalableKind.kind === kind))
    .reduce(withKind, cluster);
  for (const { kind } of scalableKinds) {
    const desiredInstances = config.instances[kind] ?? instanceNumbers(defaults, kind).map(() => ({}));
    updatedCluster = withInstances(updatedCluster, kind, { desiredInstances, hasRunBefore });
  }
  return withoutKinds(updatedCluster, config.without);
}

/**
 * Resizes one component kind to `desiredInstances`. An instance's number is the suffix of its name, such as
 * the 2 of node-2, and `cluster.own` has each instance's settings.
 */
function withInstances<T extends TopologyOptions>(
  cluster: T,
  kind: string,
  {
    desiredInstances,
    hasRunBefore,
  }: { readonly desiredInstances: readonly InstanceSettings[]; readonly hasRunBefore: boolean },
): T {
  const existingNumbers = hasRunBefore ? instanceNumbers(cluster, kind) : [];
  const numbers = resizedInstanceNumbers(cluster, kind, desiredInstances.length).sort((a, b) => a - b);
  const needsGracefulRemoval = kind === 'etcd-raft' || kind === 'kubelet';
  const leavingNumbers = needsGracefulRemoval
    ? existingNumbers.filter((number) => !numbers.includes(number))
    : [];
  const instanceName = (number: number) => nameOf(descriptionOf(kind), number);
  let updatedCluster = withInstanceNumbers(cluster, kind, [...numbers, ...leavingNumbers]);
  for (const number of leavingNumbers)
    updatedCluster = withPhase(updatedCluster, instanceName(number), 'leaving');
  for (const [index, number] of numbers.entries()) {
    const [oldSettings = {}, settings = {}] = [cluster.own?.[instanceName(number)], desiredInstances[index]];
    const isJoining =
      kind === 'kubelet'
        ? [oldSettings, settings].some(({ labels, taints }) => labels !== undefined || taints !== undefined)
        : kind === 'etcd-raft' && hasRunBefore && !existingNumbers.includes(number);
    const phase = oldSettings.phase ?? (isJoining ? 'joining' : undefined);
    updatedCluster = withPhase(
      withSettings(
        updatedCluster,
        instanceName(number),
        oldSettings.joins ? { ...settings, joins: true } : settings,
      ),
      instanceName(number),
      phase,
    );
  }
  return kind === 'etcd-raft' && hasRunBefore && numbers.length !== existingNumbers.length
    ? withoutEtcdBootstrap(updatedCluster)
    : updatedCluster;
}
