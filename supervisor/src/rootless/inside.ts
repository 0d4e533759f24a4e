import { Client, connectApiserver, EventRecorder } from '@kubelab/client';
import { jsonLogger } from '@kubelab/telemetry';
import { UsageError } from '@kubelab/terminal';
import { LiveValue } from '@kubelab/wire';
import type { Address } from '@kubelab/world';
import { clusterPaths } from '../cluster/cluster-file.js';
import { loadKnownCluster } from '../cluster/cluster-pki.js';
import { addressesOf } from '../cluster/topology.js';
import type { SupervisorHost } from '../control/host.js';
import { type SupervisorOptions, startSupervisor } from '../processes/supervisor.js';
import { podsCgroupRoot } from './cgroups.adapter.js';
import { channelToParent } from './channel.adapter.js';
import { ComponentPorts } from './component-ports.js';
import { egressSocketOf, type PublishedAddress } from './contract.js';
import { addDnsRoute } from './dns-route.js';
import { forwardHostSocket } from './gateway.adapter.js';
import { readPidNamespace } from './pids.adapter.js';
import { ServicePublisher } from './publisher.js';

/**
 * Runs the supervisor of a rootless cluster inside the cluster's Linux namespaces (contract.ts). `kubelab up`
 * starts this process and tells it when to exit.
 */
export async function runInnerSupervisor(
  host: SupervisorHost,
  dataDirectory: string,
  onRenewed: SupervisorOptions['onRenewed'],
): Promise<void> {
  const channel = channelToParent();
  if (channel === undefined)
    throw new UsageError("this command is internal; only 'kubelab up --runtime namespace' starts it", 2);
  const { world } = host;
  const knownCluster = await loadKnownCluster(world, dataDirectory);
  if (knownCluster === undefined) throw new UsageError(`there is no cluster in ${dataDirectory}`);
  const { cluster: storedCluster, tls } = knownCluster;
  const cluster = {
    ...storedCluster,
    egressSocket: egressSocketOf(dataDirectory),
    cgroupRoot: await podsCgroupRoot(),
    // Other clusters keep the proxy, whose records of DNS queries appear in traces.
    hasRoutableDns: storedCluster.proxyMode === 'nftables' && host.childEnv.KUBELAB_SHORT_LIVED !== undefined,
  };
  if (cluster.hasRoutableDns) await addDnsRoute(world, cluster);
  const paths = clusterPaths(dataDirectory);
  const context = host.createWireContext('supervisor', jsonLogger({ logPath: paths.supervisorLog }));
  const { log } = context.telemetry;
  const { node, root, childEnv } = host;
  // Components export to a collector on the machine's loopback interface through this socket (packages/otlp).
  const env = { ...childEnv, ...(cluster.egressSocket && { KUBELAB_EGRESS_SOCKET: cluster.egressSocket }) };
  // Asks the parent process to listen at an address on the host. The parent replies with 'port' and the
  // socket, or with 'refused'.
  const publish = (address: PublishedAddress) => channel.send({ type: 'publish', address });
  const componentPorts = new ComponentPorts(cluster, publish);
  const apiserverAddresses = new LiveValue<readonly Address[]>(addressesOf(cluster, 'apiserver'));
  const supervisor = await startSupervisor({
    cluster,
    tls,
    context,
    onRenewed,
    pidNamespace: await readPidNamespace(),
    onReconfigured: (nextCluster) => {
      componentPorts.update(nextCluster);
      apiserverAddresses.set(addressesOf(nextCluster, 'apiserver'));
    },
    host: { world, node, root, env, logDirectory: paths.logs, log },
  });
  const transport = connectApiserver(context, { addresses: apiserverAddresses, tls: supervisor.tls });
  const client = new Client(transport);
  const events = new EventRecorder({ world, log, client, component: 'kubelab' });
  const publisher = new ServicePublisher({ world, log, client, events, publish });
  const shutDown = async () => {
    publisher.stop();
    events.stop();
    await transport.close();
    await supervisor.shutdown();
  };
  channel.onClosed(() => void shutDown());
  channel.onMessage((message, socket) => {
    switch (message.type) {
      case 'port': {
        if (socket === undefined) return;
        const closeSocket = forwardHostSocket(world, socket, message.address);
        // An address without a Service belongs to a component.
        (message.address.service === '' ? componentPorts : publisher).onPublished(
          message.address,
          closeSocket,
        );
        return;
      }
      case 'refused':
        publisher.onRefused(message.address, message.code);
        return;
      case 'shutdown':
        void shutDown();
        return;
      default:
        message satisfies never;
    }
  });
  channel.send({ type: 'started' });
  await supervisor.done;
}
