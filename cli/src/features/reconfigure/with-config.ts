import { defaultMembers, defaultNodes } from '@kubelab/supervisor/cluster';
import { optionalKinds, scalableKinds } from '@kubelab/supervisor/kinds';
import {
  instanceNumbers,
  resizedNumbers,
  type TopologyOptions,
  withKind,
  withNumbers,
  withoutKinds,
  withPhase,
  withRunningStore,
  withSettings,
} from '@kubelab/supervisor/reconfigure';
import { descriptionOf, type InstanceSettings, nameOf } from '@kubelab/topology';
import type { ClusterConfig } from './config-file.js';

const defaults: TopologyOptions = { nodes: defaultNodes, members: defaultMembers };

/**
 * Returns the cluster with the components of a file; kinds that it does not name get their usual numbers.
 * In a cluster that has run before, members and nodes get a phase, so that they join and leave in order.
 */
export function withConfig<T extends TopologyOptions>(cluster: T, config: ClusterConfig, hasRun: boolean): T {
  let next = optionalKinds
    .filter((kind) => !scalableKinds.some((scaling) => scaling.kind === kind))
    .reduce(withKind, cluster);
  for (const { kind } of scalableKinds) {
    const wanted = config.instances[kind] ?? instanceNumbers(defaults, kind).map(() => ({}));
    next = withInstances(next, kind, { wanted, hasRun });
  }
  return withoutKinds(next, config.without);
}

function withInstances<T extends TopologyOptions>(
  cluster: T,
  kind: string,
  { wanted, hasRun }: { readonly wanted: readonly InstanceSettings[]; readonly hasRun: boolean },
): T {
  const before = hasRun ? instanceNumbers(cluster, kind) : [];
  const numbers = resizedNumbers(cluster, kind, wanted.length).sort((a, b) => a - b);
  const hasState = kind === 'etcd-raft' || kind === 'kubelet';
  const leaving = hasState ? before.filter((number) => !numbers.includes(number)) : [];
  const name = (number: number) => nameOf(descriptionOf(kind), number);
  let next = withNumbers(cluster, kind, [...numbers, ...leaving]);
  for (const number of leaving) next = withPhase(next, name(number), 'leaving');
  for (const [at, number] of numbers.entries()) {
    const [old = {}, settings = {}] = [cluster.own?.[name(number)], wanted[at]];
    const joins =
      kind === 'kubelet'
        ? [old, settings].some(({ labels, taints }) => labels !== undefined || taints !== undefined)
        : kind === 'etcd-raft' && hasRun && !before.includes(number);
    const phase = old.phase ?? (joins ? 'joining' : undefined);
    next = withPhase(
      withSettings(next, name(number), old.joins ? { ...settings, joins: true } : settings),
      name(number),
      phase,
    );
  }
  return kind === 'etcd-raft' && hasRun && numbers.length !== before.length ? withRunningStore(next) : next;
}
