import { type ClusterOptions, defaultNodes, nodesMax } from '@kubelab/supervisor/cluster';
import type { ClusterConfig } from '@kubelab/supervisor/config-file';
import {
  instanceNames,
  resizedInstanceNumbers,
  type TopologyOptions,
  withInstanceNumbers,
  withoutKinds,
} from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import type { CommandHost } from '../../host/command-host.js';
import { withConfig } from './with-config.js';

export interface TopologyFlags {
  readonly nodes?: number;
  readonly without?: readonly string[];
  /** The content of the `--config` file. */
  readonly parsedConfig?: ClusterConfig | undefined;
}

/**
 * Returns the components that `kubelab up` runs: those of the previous start, modified by the `--config` file
 * and then by the flags.
 */
export async function chooseTopology(
  { world }: Pick<CommandHost, 'world'>,
  previousOptions: ClusterOptions | undefined,
  { nodes, without = [], parsedConfig }: TopologyFlags,
): Promise<TopologyOptions> {
  // `numbers` lists the instance numbers of each kind, such as the 2 of node-2. `own` has the settings of
  // each instance by name.
  let topology: TopologyOptions = {
    nodes: previousOptions?.nodes ?? defaultNodes,
    ...(previousOptions?.members === undefined ? {} : { members: previousOptions.members }),
    numbers: previousOptions?.numbers,
    own: previousOptions?.own,
  };
  if (parsedConfig !== undefined) {
    if (nodes !== undefined && parsedConfig.instances.kubelet !== undefined)
      throw new UsageError('--nodes cannot be used if the --config file sets nodes', 2);
    const etcdFolders = instanceNames(topology, 'etcd-raft').map(
      (name) => `${previousOptions?.dataDirectory}/${name}`,
    );
    const hasRun =
      previousOptions !== undefined &&
      (await Promise.all(etcdFolders.map((path) => world.disk.exists(path)))).includes(true);
    // If --nodes is given, keep the existing nodes here. Otherwise the config file would reset them to the
    // default count.
    const existingNodes = instanceNames(topology, 'kubelet').map((name) => topology.own?.[name] ?? {});
    const instances =
      nodes === undefined ? parsedConfig.instances : { ...parsedConfig.instances, kubelet: existingNodes };
    topology = withConfig(topology, { ...parsedConfig, instances }, hasRun);
  }
  if (nodes !== undefined && nodes !== topology.nodes) {
    // An out-of-range node count is passed through unchanged, and the preflight checks reject it later.
    const setsCountOnly = topology.numbers?.kubelet === undefined || nodes > nodesMax;
    topology = setsCountOnly
      ? { ...topology, nodes }
      : withInstanceNumbers(topology, 'kubelet', resizedInstanceNumbers(topology, 'kubelet', nodes));
  }
  return withoutKinds(topology, without);
}
