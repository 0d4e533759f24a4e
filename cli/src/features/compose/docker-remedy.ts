import { ApiError } from '@kubelab/api';
import { StoreError } from '@kubelab/store';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import type { ComponentStatus } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { WireError } from '@kubelab/wire';
import { selectCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { fetchClusterStatus } from './cluster-status.js';

/**
 * If a CLI command failed because a Compose container is down, appends the `docker` command that brings the
 * container back to the error message. Returns other errors unchanged.
 */
export async function withDockerRemedy(
  host: CommandHost,
  dataDirectory: string,
  error: unknown,
): Promise<unknown> {
  const isRpcError = error instanceof ApiError || error instanceof StoreError || error instanceof WireError;
  if (!isRpcError && !(error instanceof UsageError)) return error;
  const { message } = error;
  // Most errors name the component that failed, but errors of RPC calls may name only its address.
  const mayBeCause = ({ name }: Pick<ComponentStatus, 'name'>) => isRpcError || message.includes(name);
  const knownCluster = await selectCluster(host.world, dataDirectory);
  if (knownCluster?.cluster.containers !== true || message.includes('docker compose')) return error;
  if (!components(knownCluster.cluster).some(mayBeCause)) return error;
  const remedies = await findDockerRemedies(host, knownCluster, mayBeCause);
  return remedies.length === 0 ? error : new UsageError([message, ...remedies].join('; '));
}

/**
 * Returns recovery advice for each selected component that only Docker can bring back, such as a stopped
 * container.
 */
export async function findDockerRemedies(
  host: CommandHost,
  knownCluster: KnownCluster,
  isRelevant: (component: ComponentStatus) => boolean,
): Promise<string[]> {
  try {
    const { components: statuses } = await fetchClusterStatus(host, knownCluster);
    return [
      ...new Set(statuses.filter(isRelevant).flatMap(({ needsDocker: dockerAdvice }) => dockerAdvice ?? [])),
    ];
  } catch (error) {
    if (error instanceof UsageError) return [error.message];
    throw error;
  }
}
