import type { EndpointSlice, Service } from '@kubelab/api';
import type { Address } from '@kubelab/world';
import { serviceNameLabel } from '../zone/objects.js';

export const dnsNamespace = 'kube-system';
const serviceName = 'kube-dns';

/** The Service `kube-dns` as kubeadm makes it, but without a selector, because the servers are not pods. */
export function buildDnsService(clusterIP: string): Service {
  const servicePort = (name: string, protocol: string) => ({ name, port: 53, protocol, targetPort: 53 });
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: serviceName,
      namespace: dnsNamespace,
      labels: {
        'k8s-app': 'kube-dns',
        'kubernetes.io/cluster-service': 'true',
        'kubernetes.io/name': 'CoreDNS',
      },
    },
    spec: { clusterIP, ports: [servicePort('dns', 'UDP'), servicePort('dns-tcp', 'TCP')] },
  };
}

/** The name of the EndpointSlice of a server. */
export function sliceNameOf(serverName: string): string {
  return `${serviceName}-${serverName}`;
}

/** The EndpointSlice of one server. Each DNS server has a separate slice, which avoids write conflicts. */
export function buildDnsSlice(serverName: string, { host, port }: Address, ready: boolean): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: sliceNameOf(serverName),
      namespace: dnsNamespace,
      labels: {
        [serviceNameLabel]: serviceName,
        'endpointslice.kubernetes.io/managed-by': 'dns.kubelab.dev',
      },
    },
    addressType: host.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [
      {
        addresses: [host],
        conditions: { ready, serving: ready, terminating: false },
        hostname: serverName,
        targetRef: { kind: 'Component', name: serverName, namespace: dnsNamespace },
      },
    ],
    ports: [
      { name: 'dns', port, protocol: 'UDP' },
      { name: 'dns-tcp', port, protocol: 'TCP' },
    ],
  };
}
