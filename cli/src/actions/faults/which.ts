import { isTarget, roleOf, targetSyntaxHelp } from '@kubelab/chaos';
import { resolveTargets } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { clusterOf } from '../../cluster/running-cluster.js';
import { fetchClusterStatus } from '../../features/compose/cluster-status.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab which`: resolves targets such as `leader` to component names such as etcd-raft-1. On
 * failure it prints a dummy name if stdout is not a terminal, because with empty output `docker compose kill
 * $(kubelab which leader)` would kill all containers.
 */
export async function which(
  host: CommandHost,
  dataDirectory: string,
  targets: readonly string[],
): Promise<void> {
  try {
    const componentNames = await Promise.all(
      targets.map((target) => resolveComponentNames(host, dataDirectory, target)),
    );
    for (const name of new Set(componentNames.flat())) host.terminal.print(name);
  } catch (error) {
    if (host.terminal.columns === undefined) host.terminal.print('no-such-component');
    throw error;
  }
}

async function resolveComponentNames(
  host: CommandHost,
  dataDirectory: string,
  target: string,
): Promise<string[]> {
  if (!isTarget(target)) throw new UsageError(`'${target}' is not ${targetSyntaxHelp}`, 2);
  const { components } = await fetchClusterStatus(host, await clusterOf(host, dataDirectory));
  const componentNames = resolveTargets(target, components);
  if (componentNames.length > 0) return componentNames;
  throw new UsageError(
    roleOf(target) === undefined
      ? `this cluster has no ${target}; 'kubelab status' lists its components`
      : `there is no ${target} right now; 'kubelab status' shows the state of the components`,
  );
}
