import { createHash, X509Certificate } from 'node:crypto';
import { ApiError, type Node, nodeKind } from '@kubelab/api';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { type Terminal, UsageError } from '@kubelab/terminal';
import { requireCluster, requireRunning } from '../../cluster/running-cluster.js';
import { type JoinNetwork, networkCommands } from '../../features/join/join-network.js';
import { type BootstrapToken, buildTokenSecret } from '../../features/join/objects.js';
import {
  clientFor,
  discoverComposeJoinNetwork,
  newToken,
  prepare,
  requireHostJoinNetwork,
  waitForSignature,
} from '../../features/join/prepare.js';
import type { CommandHost } from '../../host/command-host.js';

export interface JoinOptions {
  /** The lifetime of the bootstrap token, in milliseconds. */
  readonly ttl: number;
  readonly output: 'text' | 'json';
}

/** The commands that root runs on the new node, in this order. */
export interface JoinSteps {
  readonly network: readonly string[];
  readonly join: string;
  readonly kubeProxy: string;
}

/**
 * Prepares the cluster for `kubeadm join`, creates a bootstrap token, and prints the commands for the new
 * node.
 */
export async function printJoinCommand(
  host: CommandHost,
  dataDirectory: string,
  options: JoinOptions,
): Promise<void> {
  const { world, terminal } = host;
  const knownCluster = await requireCluster(world, dataDirectory);
  const { cluster, tls } = knownCluster;
  const processNetwork = cluster.containers === true ? undefined : requireHostJoinNetwork(host, cluster);
  await requireRunning(world, knownCluster);
  return withApiClient(host.createWireContext('kubelab'), knownCluster, async (client) => {
    const joinNetwork = processNetwork ?? (await discoverComposeJoinNetwork(client, cluster));
    const token = newToken(world, options.ttl);
    await prepare(client, joinNetwork, tls.caPem, cluster);
    await clientFor(client, buildTokenSecret(token)).create(buildTokenSecret(token));
    if (!(await waitForSignature(world, client, token.id)))
      terminal.progress(
        "warning: no controller-manager has signed cluster-info for this token yet, so kubeadm will wait; see 'kubelab status'",
      );
    if (cluster.containers !== true && cluster.runtime !== 'namespace')
      terminal.progress(
        `warning: without containers, pods and Services have loopback addresses. The new node's pods will run, but cannot reach any Service, including the API and DNS. Unless you started this cluster as root, keep traffic for the new node's pods from leaving this machine: sudo ip route replace unreachable ${joinNetwork.joinedPodRange}`,
      );
    const { items: nodes } = await client.for<Node>(nodeKind).list();
    const steps = buildJoinSteps(joinNetwork, { token, caPem: tls.caPem, nodes });
    if (options.output === 'json') terminal.print(JSON.stringify(steps, undefined, 2));
    else printSteps(terminal, steps);
  }).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    throw new UsageError(`cannot prepare the cluster for kubeadm: ${error.message}; see 'kubelab status'`);
  });
}

function buildJoinSteps(
  joinNetwork: JoinNetwork,
  {
    token,
    caPem,
    nodes,
  }: { readonly token: BootstrapToken; readonly caPem: string; readonly nodes: readonly Node[] },
): JoinSteps {
  const publicKey = new X509Certificate(caPem).publicKey.export({ type: 'spki', format: 'der' });
  const caKeyHash = createHash('sha256').update(publicKey).digest('hex');
  return {
    network: networkCommands(joinNetwork, nodes),
    join: `kubeadm join ${joinNetwork.endpoint} --token ${token.id}.${token.secret} --discovery-token-ca-cert-hash sha256:${caKeyHash}`,
    kubeProxy: `kube-proxy --kubeconfig /etc/kubernetes/kubelet.conf --cluster-cidr ${joinNetwork.podRange}`,
  };
}

/** Only the kubeadm command goes to stdout, so that scripts can capture it. */
function printSteps(terminal: Terminal, { network, join, kubeProxy }: JoinSteps): void {
  terminal.progress(
    '# Run as root on the new node, with a container runtime set up as in docs/tasks/upstream-kubelet.md. Configure its network:',
  );
  for (const line of network) terminal.progress(line);
  terminal.progress('# Join the cluster:');
  terminal.print(join);
  terminal.progress('# Start kube-proxy on that node. It keeps running:');
  terminal.progress(kubeProxy);
}
