import { createHash, X509Certificate } from 'node:crypto';
import {
  ApiError,
  type ConfigMap,
  configMapKind,
  type Endpoints,
  endpointsKind,
  type KubeObject,
  knownKind,
  type Node,
  nodeKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { type ClusterOptions, containerAddress, fixedIp, shapeOf } from '@kubelab/supervisor/cluster';
import { type Terminal, UsageError } from '@kubelab/terminal';
import { instancesOf } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { requireCluster, requireRunning } from '../cluster/running-cluster.js';
import type { CommandHost } from '../command-line/command-host.js';
import { requireMachineNetwork } from './advertise.js';
import { type BootstrapToken, clusterInfo, derivedObjects, editableObjects, tokenSecret } from './objects.js';
import { containerSite, type JoinSite, networkCommands, processSite } from './site.js';

export interface JoinOptions {
  /** In milliseconds. */
  readonly ttl: number;
  readonly output: 'text' | 'json';
}

/** The commands that root runs on the new node, in this order. */
export interface JoinSteps {
  readonly network: readonly string[];
  readonly join: string;
  readonly kubeProxy: string;
}

const signatureWaitMs = 10_000;
const pollMs = 100;
const tokenAlphabet = 'abcdefghijklmnopqrstuvwxyz0123456789';

/** Prepares the cluster for `kubeadm join`, makes a token, and prints the commands for the new node. */
export async function joinCommand(
  host: CommandHost,
  dataDirectory: string,
  options: JoinOptions,
): Promise<void> {
  const { world, terminal } = host;
  const known = await requireCluster(world, dataDirectory);
  const { cluster, tls } = known;
  const ofProcesses = cluster.containers === true ? undefined : siteOfProcesses(host, cluster);
  await requireRunning(world, known);
  return withApiClient(host.wireContext('kubelab'), known, async (client) => {
    const site = ofProcesses ?? (await siteOfContainers(client, cluster));
    const token = newToken(world, options.ttl);
    await prepare(client, site, tls.caPem);
    await clientFor(client, tokenSecret(token)).create(tokenSecret(token));
    if (!(await isSignedSoon(world, client, token.id)))
      terminal.progress(
        "warning: no controller-manager has signed cluster-info for this token yet, and kubeadm waits for that; see 'kubelab status'",
      );
    if (cluster.containers !== true && cluster.runtime !== 'namespace')
      terminal.progress(
        "warning: with --runtime process, pods and Services have loopback addresses. The new node's pods will run, but reach no Service, neither the API nor DNS",
      );
    const { items: nodes } = await client.for<Node>(nodeKind).list();
    const steps = joinSteps(site, { token, caPem: tls.caPem, nodes });
    if (options.output === 'json') terminal.print(JSON.stringify(steps, undefined, 2));
    else printSteps(terminal, steps);
  }).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    throw new UsageError(`cannot prepare the cluster for kubeadm: ${error.message}; see 'kubelab status'`);
  });
}

function siteOfProcesses(host: CommandHost, cluster: ClusterOptions): JoinSite {
  requireMachineNetwork(host, cluster);
  if (cluster.advertiseAddress !== undefined) return processSite(cluster, cluster.advertiseAddress);
  throw new UsageError(
    "this cluster listens only on 127.0.0.1, where no other node reaches it. After 'kubelab down', start it with 'kubelab up --advertise-address IP', where IP is this machine's address in the new node's network",
  );
}

/** Only Docker knows the containers' network, but the apiservers publish their addresses in it. */
async function siteOfContainers(client: Client, cluster: ClusterOptions): Promise<JoinSite> {
  const { subsets } = await client.for<Endpoints>(endpointsKind).get('default', 'kubernetes');
  const address = subsets?.[0]?.addresses?.[0]?.ip ?? '';
  const net = address.split('.', 3).join('.');
  const instances = instancesOf(shapeOf(cluster));
  const endpoint = instances.find(({ description }) => description.kind === 'endpoint');
  const isFixed = instances.some(
    (instance) => instance.description.kind === 'apiserver' && fixedIp(net, instance) === address,
  );
  if (endpoint === undefined || !isFixed)
    throw new UsageError(
      'other nodes cannot join: the API has no fixed address among the containers, as in Swarm',
    );
  return containerSite(`${fixedIp(net, endpoint)}:${containerAddress(endpoint, 'api').port}`);
}

function clientFor(client: Client, { apiVersion = '', kind = '' }: KubeObject) {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return client.for<KubeObject>(knownKind(group, version, kind));
}

async function prepare(client: Client, site: JoinSite, caPem: string): Promise<void> {
  const owner = { fieldManager: 'kubelab', force: true };
  for (const object of derivedObjects(site, caPem))
    await clientFor(client, object).patch(object.metadata, 'apply', object, owner);
  for (const object of editableObjects(site))
    try {
      await clientFor(client, object).create(object);
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    }
}

function newToken({ random, clock }: World, lifetimeMs: number): BootstrapToken {
  // Drawing 32 bits per letter makes the modulo bias negligible.
  const letter = () => tokenAlphabet[Buffer.from(random.bytes(4)).readUInt32BE() % tokenAlphabet.length];
  const word = (length: number) => Array.from({ length }, letter).join('');
  return { id: word(6), secret: word(16), expiresMs: clock.nowMs() + lifetimeMs };
}

async function isSignedSoon({ clock, timers }: World, client: Client, id: string): Promise<boolean> {
  const untilMs = clock.monotonicMs() + signatureWaitMs;
  for (; clock.monotonicMs() < untilMs; await timers.sleep(pollMs)) {
    const { data } = await client.for<ConfigMap>(configMapKind).get(clusterInfo.namespace, clusterInfo.name);
    if (data?.[`jws-kubeconfig-${id}`] !== undefined) return true;
  }
  return false;
}

function joinSteps(
  site: JoinSite,
  {
    token,
    caPem,
    nodes,
  }: { readonly token: BootstrapToken; readonly caPem: string; readonly nodes: readonly Node[] },
): JoinSteps {
  const publicKey = new X509Certificate(caPem).publicKey.export({ type: 'spki', format: 'der' });
  const hash = createHash('sha256').update(publicKey).digest('hex');
  return {
    network: networkCommands(site, nodes),
    join: `kubeadm join ${site.endpoint} --token ${token.id}.${token.secret} --discovery-token-ca-cert-hash sha256:${hash}`,
    kubeProxy: `kube-proxy --kubeconfig /etc/kubernetes/kubelet.conf --cluster-cidr ${site.podRange}`,
  };
}

/** Only the kubeadm command goes to stdout, so that scripts can capture it. */
function printSteps(terminal: Terminal, { network, join, kubeProxy }: JoinSteps): void {
  terminal.progress(
    '# As root on the new node, with a container runtime as in docs/real-kubelet.md. Its network:',
  );
  for (const line of network) terminal.progress(line);
  terminal.progress('# Join the cluster:');
  terminal.print(join);
  terminal.progress('# Serve Services on that node. This program keeps running:');
  terminal.progress(kubeProxy);
}
