import {
  ApiError,
  deepEqual,
  type EndpointSlice,
  endpointSliceKind,
  type Ingress,
  type Service,
  serviceKind,
} from '@kubelab/api';
import { type CallContext, type Client, ignoringNotFound, isNotFound } from '@kubelab/client';

const namespace = 'kube-system';
const name = 'kubelab-ingress';
const labels = { 'app.kubernetes.io/name': name, 'app.kubernetes.io/managed-by': 'cloud-controller-manager' };

export const ingressServiceKey = `${namespace}/${name}`;

/** The Service's ports, each with the server behind it. 8080 and 8443 work without root. */
const servicePorts = [
  { name: 'http', port: 80, server: 'http' },
  { name: 'https', port: 443, server: 'https' },
  { name: 'http-alt', port: 8080, server: 'http' },
  { name: 'https-alt', port: 8443, server: 'https' },
] as const;

/** Returns the ports that `kubectl get ingress` shows, each with its unprivileged alternative. */
export function displayedPortsOf({
  spec,
}: Ingress): { readonly port: number; readonly alternative: number }[] {
  const [http, https, httpAlt, httpsAlt] = servicePorts;
  const httpPorts = { port: http.port, alternative: httpAlt.port };
  return (spec?.tls ?? []).length === 0
    ? [httpPorts]
    : [httpPorts, { port: https.port, alternative: httpsAlt.port }];
}

/** The host and the two ports on which the Ingress controller's proxy listens. */
export interface ServerAddress {
  readonly host: string;
  readonly http: number;
  readonly https: number;
}

/**
 * Creates the Service through which clients reach the ingress controller, and points its EndpointSlice at the
 * controller's current address.
 */
export async function ensureIngressService(
  client: Client,
  existingService: Service | undefined,
  server: ServerAddress,
  callContext: CallContext,
): Promise<void> {
  if (existingService === undefined)
    await client.for<Service>(serviceKind).create(buildService(), callContext);
  const slices = client.for<EndpointSlice>(endpointSliceKind);
  const desiredSlice = buildEndpointSlice(server);
  try {
    const existingSlice = await slices.get(namespace, name, callContext);
    const { ports: existingPorts, endpoints } = existingSlice;
    if (
      deepEqual(
        { ports: existingPorts, endpoints },
        { ports: desiredSlice.ports, endpoints: desiredSlice.endpoints },
      )
    )
      return;
    await slices.patch({ namespace, name }, 'merge', desiredSlice, callContext);
  } catch (error) {
    if (!isNotFound(error)) throw error;
    await slices.create(desiredSlice, callContext);
  }
}

export interface IngressNodePorts {
  readonly http: number;
  readonly https: number;
}

/**
 * Assigns the configured NodePorts to the Service's ports 80 and 443. Returns the error message if the API
 * rejects the NodePorts.
 */
export async function ensureNodePorts(
  client: Client,
  service: Service,
  nodePorts: IngressNodePorts,
  callContext: CallContext,
): Promise<string | undefined> {
  const { metadata, spec } = service;
  const desiredPorts = (spec?.ports ?? []).map((port) =>
    port.name === 'http' || port.name === 'https' ? { ...port, nodePort: nodePorts[port.name] } : port,
  );
  if (deepEqual(desiredPorts, spec?.ports)) return undefined;
  try {
    const patch = { metadata: { resourceVersion: metadata.resourceVersion }, spec: { ports: desiredPorts } };
    await client.for<Service>(serviceKind).patch(service, 'merge', patch, callContext);
    return undefined;
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'Invalid') return error.message;
    throw error;
  }
}

/** Deletes the EndpointSlice and then the Service, whose existence makes an interrupted cleanup resume. */
export async function deleteIngressService(
  client: Client,
  service: Service,
  callContext: CallContext,
): Promise<void> {
  await ignoringNotFound(client.for(endpointSliceKind).delete({ namespace, name }, {}, callContext));
  await ignoringNotFound(client.for(serviceKind).delete(service, {}, callContext));
}

function buildService(): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, namespace, labels },
    spec: {
      type: 'LoadBalancer',
      allocateLoadBalancerNodePorts: false,
      ports: servicePorts.map(({ name: portName, port }) => ({ name: portName, port, protocol: 'TCP' })),
    },
  };
}

function buildEndpointSlice({ host, ...server }: ServerAddress): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name,
      namespace,
      labels: {
        ...labels,
        'kubernetes.io/service-name': name,
        'endpointslice.kubernetes.io/managed-by': 'cloud-controller-manager.kubelab.dev',
      },
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: [host], conditions: { ready: true } }],
    ports: servicePorts.map((port) => ({ name: port.name, port: server[port.server], protocol: 'TCP' })),
  };
}
