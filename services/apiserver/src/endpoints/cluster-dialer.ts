import { type Cidr, containsIp, type Pod, parseIp, podKind, type Service, serviceKind } from '@kubelab/api';
import { newTraceparent } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import type { ApiObjects } from '../objects/api-objects.js';
import { WireDuplex } from '../streaming/wire-duplex.adapter.js';
import { type OpenConnection, openDirectly } from '../webhook/webhook-caller.adapter.js';
import { connectToService, connectViaKubelet, type Target } from './subresources/proxy.js';

/** Resolves an address to a connection target. Rejects for a cluster address that no pod or Service has. */
export type ClusterDialer = (address: Address) => Promise<Target>;

interface ClusterDialerDependencies {
  readonly context: WireContext;
  readonly tls: TlsMaterial;
  readonly apiObjects: ApiObjects;
  /** The ranges of pods and Services to which this machine has no route. */
  readonly unroutedRanges: readonly Cidr[];
}

/**
 * An apiserver in a container is not on a node, so its packets for pods and Services would take the default
 * route and leave the cluster. This dialer reaches such addresses through the kubelet of a pod.
 */
export function createClusterDialer({
  context,
  tls,
  apiObjects,
  unroutedRanges,
}: ClusterDialerDependencies): ClusterDialer {
  const { world } = context;
  const isUnrouted = (host: string) => {
    const ip = parseIp(host);
    return ip !== undefined && unroutedRanges.some((range) => containsIp(range, ip));
  };
  const createDialContext = ({ metadata: { namespace = '' } }: Pod | Service) => {
    // The signal never aborts: the caller ends the connection with done().
    const call = { signal: new AbortController().signal, trace: newTraceparent(world.random) };
    return { apiObjects, namespace, world, call };
  };
  const dialEndpoint: ClusterDialer = async ({ host, port }) => {
    if (!isUnrouted(host)) return { host, port, done: () => undefined };
    const pods = apiObjects.storage
      .cache(podKind)
      .all()
      .map(({ object }) => object as Pod);
    const pod = pods.find(({ status }) => status?.podIP === host && status.phase === 'Running');
    if (pod === undefined) throw new Error(`dial tcp ${host}:${port}: connect: no route to host`);
    return connectViaKubelet(createDialContext(pod), pod, port, context, tls);
  };
  return async (address) => {
    const services = isUnrouted(address.host) ? apiObjects.storage.cache(serviceKind).all() : [];
    const service = services
      .map(({ object }) => object as Service)
      .find(({ spec }) => spec?.clusterIP === address.host);
    if (service === undefined) return dialEndpoint(address);
    const reference = { name: service.metadata.name, port: String(address.port) };
    const target = await connectToService(createDialContext(service), reference, context, tls);
    return target.stream === undefined ? dialEndpoint(target) : target;
  };
}

/** Opens a connection to the target that a ClusterDialer has chosen. */
export async function openTarget({ host, port, stream, done }: Target): ReturnType<OpenConnection> {
  const socket = stream === undefined ? await openDirectly({ host, port }) : new WireDuplex(stream);
  return socket.once('close', done);
}
