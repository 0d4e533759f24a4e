import type { Server } from '@kubelab/kubectl';
import {
  clusterPaths,
  type KnownCluster,
  kubectlAddress,
  reachableAddress,
} from '@kubelab/supervisor/cluster';
import { probeForFailure } from '@kubelab/supervisor/control';
import { descriptionOf } from '@kubelab/topology';
import { requireClusterOfAnyRelease } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { findOnPath } from '../../host/find-on-path.js';

/** For `kustomize`, which sends no requests. */
const noServer: Server = { url: 'https://cluster.invalid', tls: { caPem: '', certPem: '', keyPem: '' } };

/**
 * Runs the installed kubectl with this cluster's kubeconfig, or the built-in client if there is no
 * kubectl. Returns the exit code.
 */
export async function kubectl(
  host: CommandHost,
  dataDirectory: string,
  args: readonly string[],
): Promise<number> {
  if (args[0] === 'kustomize') return runKubectl(host, noServer, {}, args);
  const knownCluster = await requireClusterOfAnyRelease(host.world, dataDirectory);
  const { cluster, tls } = knownCluster;
  const endpoint = kubectlAddress(cluster);
  const server = { url: `https://${endpoint.host}:${endpoint.port}`, tls };
  const exitCode = await runKubectl(
    host,
    server,
    { KUBECONFIG: clusterPaths(cluster.dataDirectory).kubeconfig },
    args,
  );
  if (exitCode !== 0 && cluster.containers === true) await explainEndpointDown(host, knownCluster);
  return exitCode;
}

const endpointInstance = { name: 'endpoint-0', index: 0, description: descriptionOf('endpoint') };

/**
 * In Compose, kubectl reaches the apiservers through the load balancer endpoint-0. If that container is down,
 * prints the Docker command that brings it back.
 */
async function explainEndpointDown(host: CommandHost, knownCluster: KnownCluster): Promise<void> {
  const address = reachableAddress(knownCluster.cluster, endpointInstance, 'wire');
  if ((await probeForFailure(host.world, address, knownCluster.tls)) === undefined) return;
  const { findDockerRemedies } = await import('../../features/compose/docker-remedy.js');
  for (const line of await findDockerRemedies(host, knownCluster, ({ kind }) => kind === 'endpoint'))
    host.terminal.progress(line);
}

async function runKubectl(
  host: CommandHost,
  server: Server,
  variables: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<number> {
  const installedKubectl = await findOnPath(host, 'kubectl');
  if (installedKubectl !== undefined) {
    const environment = Object.entries(host.env).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    );
    return host.runForeground(installedKubectl, args, {
      ...Object.fromEntries(environment),
      ...variables,
    });
  }
  const { runBuiltInKubectl } = await import('./built-in-kubectl.js');
  return runBuiltInKubectl(host, server, args);
}
