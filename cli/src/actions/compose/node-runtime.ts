import { type RuntimeName, readClusterIfIntact } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import type { NodeOptions } from '../../features/compose/runtime-file.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Chooses the pod runtime of a Docker Compose cluster: the user's choice, else the runtime saved in the data
 * directory, else the default. An incompatible proxy mode throws UsageError here, in the set-up container, so
 * that the user sees it before any node starts.
 */
export async function chooseRuntime(
  { world, terminal }: CommandHost,
  dataDirectory: string,
  { runtime: requestedRuntime, proxyMode, nodesFolder }: NodeOptions,
): Promise<RuntimeName> {
  const recordedRuntime = (await readClusterIfIntact(world, dataDirectory))?.runtime;
  const earlierChoice = recordedRuntime === 'restricted' ? undefined : recordedRuntime;
  // `nodesFolder` is unset with Docker Swarm, whose nodes lack the privileges for containers by default.
  const runtime =
    requestedRuntime || earlierChoice || (nodesFolder === undefined ? 'restricted' : 'namespace');
  if (proxyMode === 'nftables' && runtime !== 'namespace')
    throw new UsageError(
      'KUBELAB_PROXY_MODE=nftables needs KUBELAB_RUNTIME=namespace, because pods need a network of their own (docs/tasks/runtimes.md). Without KUBELAB_PROXY_MODE, Services work with both runtimes',
      2,
    );
  if (!requestedRuntime && runtime === 'process' && nodesFolder !== undefined)
    terminal.print(
      'pods still run as processes, because the existing Docker volumes were set up that way; set KUBELAB_RUNTIME=namespace to run them as containers',
    );
  return runtime;
}
