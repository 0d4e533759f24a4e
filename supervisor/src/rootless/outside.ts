import { UsageError } from '@kubelab/terminal';
import type { TlsMaterial } from '@kubelab/world';
import { hollowPodRanges, routedRanges } from '../cluster/addresses.js';
import { clusterPaths } from '../cluster/cluster-file.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { placementOf } from '../cluster/placement.js';
import { connectSupervisor } from '../control/client.js';
import type { SupervisorHost } from '../control/host.js';
import type { RunningCluster } from '../processes/supervisor.js';
import { componentAddresses } from './component-ports.js';
import { egressSocketOf } from './contract.js';
import { serveEgress } from './egress.adapter.js';
import { findIdMappings } from './ids.adapter.js';
import { startOutboundNetwork } from './outbound-network.adapter.js';
import { publishPortsFor } from './outside.adapter.js';
import { readLastOutputLine, startInNamespaces } from './start-in-namespaces.js';

/**
 * The process inside the namespaces is killed if it has not exited after this time. The supervisor gives its
 * components 4 s to exit.
 */
const shutdownTimeoutMs = 15_000;

/**
 * Starts the cluster inside Linux namespaces that belong to this user. This process stays outside, where it
 * publishes the cluster's ports on the host. Calls `onUnavailable` with each optional feature that this
 * machine does not support. Rejects with UsageError.
 */
export async function startRootlessCluster(
  host: SupervisorHost,
  cluster: ClusterOptions,
  tls: TlsMaterial,
  onUnavailable: (feature: string) => void,
): Promise<RunningCluster> {
  const { world } = host;
  const { dataDirectory } = cluster;
  const outputPath = `${clusterPaths(dataDirectory).logs}/inside.err`;
  await world.disk.remove(outputPath);
  const placement = placementOf(host, cluster);
  // `singleIdAdvice` is set if the user namespace can map only one UID.
  const { singleIdAdvice } = await findIdMappings();
  if (singleIdAdvice !== undefined) onUnavailable('images that switch users');
  const egressSocket = egressSocketOf(dataDirectory);
  const ranges = routedRanges(cluster);
  const egress = egressSocket === undefined ? undefined : await serveEgress(egressSocket, ranges);
  const { child, cpuLimitsAdvice, removeCgroup } = await startInNamespaces(host, {
    placement,
    dataDirectory,
    command: ['inside'],
    outputPath,
    ranges: [...ranges, ...hollowPodRanges(cluster)],
  });
  // `cpuLimitsAdvice` is set if the cluster could not get a cgroup.
  if (cpuLimitsAdvice !== undefined) onUnavailable('CPU limits');
  const innerProcess = publishPortsFor(child, componentAddresses(cluster));
  const outboundNetwork = innerProcess.started.then(() => startOutboundNetwork(innerProcess.pid, placement));
  void outboundNetwork.then((reason) => {
    if (reason !== undefined) onUnavailable('outbound pod traffic');
  });
  const client = connectSupervisor(host.createWireContext('kubelab'), cluster, tls);
  let isStopping = false;
  const done = innerProcess.exited.then(async (wasGraceful) => {
    await Promise.all([client.close(), egress?.close(), removeCgroup()]);
    if (!wasGraceful && !isStopping)
      throw new UsageError(`the cluster exited: ${await readLastOutputLine(host, outputPath)}`);
  });
  done.catch(() => undefined); // Avoids an unhandled rejection.
  return {
    progress: async (ready) => {
      try {
        return await client.progress(ready);
      } catch (error) {
        if (error instanceof UsageError) return undefined; // The supervisor is not ready yet.
        throw error;
      }
    },
    shutdown: async () => {
      isStopping = true;
      innerProcess.shutdown();
      const killTimer = world.timers.setTimeout(() => innerProcess.kill(), shutdownTimeoutMs);
      await innerProcess.exited;
      killTimer.cancel();
    },
    done,
  };
}
