import { defaultMembers, defaultNodes } from '@kubelab/supervisor/cluster';
import { type ClusterConfig, readClusterConfig } from '@kubelab/supervisor/config-file';
import { type InstanceOptions, pickInstances } from '@kubelab/supervisor/containers';
import { withoutKinds } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';
import { withConfig } from './with-config.js';

export interface TopologyChoices {
  readonly nodes?: number;
  readonly members?: number;
  readonly without?: readonly string[];
  readonly config?: string;
}

/**
 * Returns the component instances that the options of `kubelab compose-file` select. Rejects if the options
 * are invalid.
 */
export async function selectInstances(
  host: CommandHost,
  { nodes, members, without = [], config }: TopologyChoices,
): Promise<InstanceOptions> {
  const baseTopology = { nodes: nodes ?? defaultNodes, members: members ?? defaultMembers, containers: true };
  if (config === undefined) return pickInstances(withoutKinds(baseTopology, without));
  if (nodes !== undefined || members !== undefined)
    throw new UsageError(
      '--nodes and --members cannot be used with --config: set nodes and members in that file',
      2,
    );
  const clusterConfig = await readComposeConfig(host, host.resolvePath(config));
  return pickInstances(withoutKinds(withConfig(baseTopology, clusterConfig, false), without));
}

async function readComposeConfig({ world }: CommandHost, file: string): Promise<ClusterConfig> {
  const config = await readClusterConfig(world.disk, file);
  const [option] = config.options;
  if (option !== undefined)
    throw new UserFileError(
      { file, line: option.line },
      `${option.name} applies only to 'kubelab up'; Docker Compose takes its settings from environment variables (docs/reference/compose.md)`,
    );
  if (
    Object.values(config.instances).some((instances) =>
      instances.some(({ program }) => program !== undefined),
    )
  )
    throw new UserFileError(
      { file },
      "a Compose file can contain only kubelab's own components; add yours to the running cluster with './kubelab add KIND --program FILE'",
    );
  return config;
}
