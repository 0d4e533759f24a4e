// The steps of `kubelab join-command`, which prepares the cluster so that an external node can join it with
// `kubeadm join`.

import {
  ApiError,
  type ConfigMap,
  configMapKind,
  type Endpoints,
  endpointsKind,
  type KubeObject,
  knownKind,
  type Versioned,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { type ClusterOptions, containerAddress, fixedIp, topologyOf } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { instancesOf } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';
import { requireHostNetwork } from './advertise.js';
import { composeJoinNetwork, hostJoinNetwork, type JoinNetwork } from './join-network.js';
import { type BootstrapToken, clusterInfo, derivedObjects, editableObjects } from './objects.js';

const signatureWaitMs = 10_000;
const pollMs = 100;
const tokenAlphabet = 'abcdefghijklmnopqrstuvwxyz0123456789';

export function requireHostJoinNetwork(host: CommandHost, cluster: ClusterOptions): JoinNetwork {
  requireHostNetwork(host, cluster);
  if (cluster.advertiseAddress !== undefined) return hostJoinNetwork(cluster, cluster.advertiseAddress);
  throw new UsageError(
    "this cluster listens only on 127.0.0.1, which other nodes cannot reach. After 'kubelab down', start it with 'kubelab up --advertise-address IP', where IP is this machine's address in the new node's network",
  );
}

/**
 * Returns the addresses of a Docker Compose cluster. The CLI does not know Docker's subnet, so it derives the
 * subnet from an apiserver's address in the `kubernetes` Endpoints.
 */
export async function discoverComposeJoinNetwork(
  client: Client,
  cluster: ClusterOptions,
): Promise<JoinNetwork> {
  const { subsets } = await client.for<Endpoints>(endpointsKind).get('default', 'kubernetes');
  const address = subsets?.[0]?.addresses?.[0]?.ip ?? '';
  const subnetPrefix = address.split('.', 3).join('.');
  const instances = instancesOf(topologyOf(cluster));
  const endpoint = instances.find(({ description }) => description.kind === 'endpoint');
  const hasFixedAddress = instances.some(
    (instance) => instance.description.kind === 'apiserver' && fixedIp(subnetPrefix, instance) === address,
  );
  if (endpoint === undefined || !hasFixedAddress)
    throw new UsageError(
      'other nodes cannot join: the API containers have no fixed IP addresses, which is normal in Swarm. Use Docker Compose or kubelab up',
    );
  return composeJoinNetwork(`${fixedIp(subnetPrefix, endpoint)}:${containerAddress(endpoint, 'api').port}`);
}

export function clientFor(client: Client, { apiVersion = '', kind = '' }: KubeObject) {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return client.for<KubeObject>(knownKind(group, version, kind));
}

export async function prepare(
  client: Client,
  network: JoinNetwork,
  caPem: string,
  cluster: Versioned,
): Promise<void> {
  const applyOptions = { fieldManager: 'kubelab', force: true };
  for (const object of derivedObjects(network, caPem, cluster))
    await clientFor(client, object).patch(object.metadata, 'apply', object, applyOptions);
  for (const object of editableObjects(network))
    try {
      await clientFor(client, object).create(object);
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    }
}

export function newToken({ random, clock }: World, lifetimeMs: number): BootstrapToken {
  // Drawing 32 bits per letter makes the modulo bias negligible.
  const randomCharacter = () =>
    tokenAlphabet[Buffer.from(random.bytes(4)).readUInt32BE() % tokenAlphabet.length];
  const randomString = (length: number) => Array.from({ length }, randomCharacter).join('');
  return { id: randomString(6), secret: randomString(16), expiresAtMs: clock.nowMs() + lifetimeMs };
}

/**
 * Waits until the cluster-info ConfigMap is signed with the bootstrap token `id`. Returns false on timeout.
 */
export async function waitForSignature(
  { clock, timers }: World,
  client: Client,
  id: string,
): Promise<boolean> {
  const untilMs = clock.monotonicMs() + signatureWaitMs;
  for (; clock.monotonicMs() < untilMs; await timers.sleep(pollMs)) {
    const { data } = await client.for<ConfigMap>(configMapKind).get(clusterInfo.namespace, clusterInfo.name);
    if (data?.[`jws-kubeconfig-${id}`] !== undefined) return true;
  }
  return false;
}
