import type { EndpointSlice, Pod } from '@kubelab/api';
import type { Protocol } from './contract.js';

/**
 * A kubelab component that would run as pods in other clusters. NetworkPolicies select it by these labels.
 * Its endpoints are in the slices of the Service `name`.
 */
interface ServerComponent {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The port number that policies use, regardless of the port that the component listens on. */
  readonly policyPortOf: (portName: string) => number;
}

const namespace = 'kube-system';
const serviceNameLabel = 'kubernetes.io/service-name';
/** The port that policies name for DNS. */
export const dnsPort = 53;

const dnsComponent: ServerComponent = {
  name: 'kube-dns',
  labels: { 'k8s-app': 'kube-dns' },
  policyPortOf: () => dnsPort,
};
const ingressComponent: ServerComponent = {
  name: 'kubelab-ingress',
  labels: { 'app.kubernetes.io/name': 'kubelab-ingress' },
  policyPortOf: (portName) => (portName.startsWith('https') ? 443 : 80),
};

/** A component that policies treat as a pod. */
export interface ServerPod {
  /** The pod that represents the component when policies are evaluated. */
  readonly pod: Pod;
  readonly ports: readonly {
    readonly protocol: Protocol;
    /** The port on which the component actually listens. */
    readonly port: number;
    /** The well-known port that NetworkPolicies refer to instead, such as 53 for DNS. */
    readonly policyPort: number;
  }[];
}

export const dnsServers = (slices: readonly EndpointSlice[]): ServerPod[] =>
  findServerPods(dnsComponent, slices);
export const ingressServers = (slices: readonly EndpointSlice[]): ServerPod[] =>
  findServerPods(ingressComponent, slices);

/**
 * Returns a synthetic pod that represents the ingress controller as the source of connections to backend
 * pods.
 */
export function ingressControllerPod(address: string): Pod {
  const ports = ['http', 'https'].map((name) => ({
    name,
    protocol: 'TCP',
    policyPort: ingressComponent.policyPortOf(name),
  }));
  return makeServerPod(ingressComponent, address, ports);
}

function findServerPods(component: ServerComponent, slices: readonly EndpointSlice[]): ServerPod[] {
  return slices.flatMap(({ metadata, endpoints = [], ports = [] }) => {
    const isComponentSlice =
      metadata.namespace === namespace && metadata.labels?.[serviceNameLabel] === component.name;
    const serverEndpoints = isComponentSlice
      ? endpoints.filter(({ targetRef }) => targetRef?.kind !== 'Pod')
      : [];
    const serverPorts = ports.flatMap(({ name = '', port, protocol }) =>
      port === undefined
        ? []
        : [
            {
              name,
              port,
              policyPort: component.policyPortOf(name),
              protocol: protocol === 'UDP' ? 'UDP' : 'TCP',
            } as const,
          ],
    );
    return serverEndpoints.flatMap(({ addresses }) =>
      addresses.map((address) => ({
        pod: makeServerPod(component, address, serverPorts),
        ports: serverPorts,
      })),
    );
  });
}

function makeServerPod(
  { name, labels }: ServerComponent,
  address: string,
  ports: readonly { readonly name: string; readonly protocol: string; readonly policyPort: number }[],
): Pod {
  const containerPorts = ports.map((port) => ({
    name: port.name,
    protocol: port.protocol,
    containerPort: port.policyPort,
  }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `${name}-${address}`, namespace, labels },
    spec: { containers: [{ name, ports: containerPorts }] },
    status: { podIP: address },
  };
}
