// Fixtures for the DNS tests: Services and EndpointSlices in memory.

import type { Endpoint, EndpointSlice, Service, ServiceSpec } from '@kubelab/api';
import { type ClusterObjects, clusterIpsOf, endpointIpsOf, serviceNameLabel } from '../src/zone/objects.js';

export interface Cluster {
  readonly namespaces: readonly string[];
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
}

/** Implements `ClusterObjects` with plain arrays instead of informers. */
export function createClusterObjects({ namespaces, services, slices }: Cluster): ClusterObjects {
  return {
    hasNamespace: (name) => namespaces.includes(name),
    service: (namespace, name) =>
      services.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name),
    slicesOf: (namespace, service) =>
      slices.filter(
        ({ metadata }) => metadata.namespace === namespace && metadata.labels?.[serviceNameLabel] === service,
      ),
    servicesWithIp: (address) => services.filter((service) => clusterIpsOf(service).includes(address)),
    slicesWithIp: (address) => slices.filter((slice) => endpointIpsOf(slice).includes(address)),
  };
}

export function service(name: string, spec: ServiceSpec, namespace = 'shop'): Service {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, namespace }, spec };
}

export function slice(
  serviceName: string,
  endpoints: readonly Endpoint[],
  ports: EndpointSlice['ports'] = [{ name: 'http', port: 8080, protocol: 'TCP' }],
  addressType = 'IPv4',
): EndpointSlice {
  const labels = { [serviceNameLabel]: serviceName };
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: `${serviceName}-${addressType.toLowerCase()}`, namespace: 'shop', labels },
    addressType,
    endpoints: [...endpoints],
    ...(ports === undefined ? {} : { ports }),
  };
}

const httpPort = { name: 'http', port: 80, protocol: 'TCP' };

/** A Service of each kind in the namespace `shop`. */
export const shopCluster: Cluster = {
  namespaces: ['shop', 'empty', 'kube-system'],
  services: [
    service('kube-dns', { clusterIP: '10.96.0.10', ports: [{ name: 'dns', port: 53 }] }, 'kube-system'),
    service('web', {
      clusterIP: '10.96.0.20',
      clusterIPs: ['10.96.0.20'],
      ports: [httpPort, { name: 'dns', port: 53, protocol: 'UDP' }],
    }),
    service('plain', { clusterIP: '10.96.0.21', ports: [{ port: 80, protocol: 'TCP' }] }),
    service('dual', { clusterIP: '10.96.0.22', clusterIPs: ['10.96.0.22', 'fd00::22'], ports: [httpPort] }),
    service('db', { clusterIP: 'None', clusterIPs: ['None'], ports: [httpPort] }),
    service('portless', { clusterIP: 'None' }),
    service('named', { clusterIP: 'None' }),
    service('six', { clusterIP: 'None', ports: [httpPort] }),
    service('starting', { clusterIP: 'None', ports: [httpPort] }),
    service('out', { type: 'ExternalName', externalName: 'DB.example.com.' }),
    service('in', { type: 'ExternalName', externalName: 'web.shop.svc.cluster.local' }),
    service('lost', { type: 'ExternalName', externalName: 'gone.shop.svc.cluster.local' }),
    service('loop', { type: 'ExternalName', externalName: 'loop.shop.svc.cluster.local' }),
    service('address', { type: 'ExternalName', externalName: '192.0.2.1' }),
    service('long', { type: 'ExternalName', externalName: `${'a'.repeat(64)}.example.com` }),
  ],
  slices: [
    slice('web', [{ addresses: ['10.244.1.5'] }]),
    slice('db', [
      { addresses: ['10.244.1.2'], hostname: 'db-0' },
      { addresses: ['10.244.1.3'], hostname: 'db-1', conditions: { ready: true } },
      { addresses: ['10.244.1.4'], conditions: { ready: true } },
      { addresses: ['10.244.1.9'], hostname: 'db-9', conditions: { ready: false, serving: true } },
      { addresses: ['10.128.0.2'], hostname: 'db-8', nodeName: 'hollow-0' },
    ]),
    slice('portless', [{ addresses: ['10.244.2.2'] }], []),
    slice('named', [{ addresses: ['db.example.com'] }], undefined, 'FQDN'),
    slice('six', [{ addresses: ['fd00::1:2'] }], undefined, 'IPv6'),
    slice('starting', [{ addresses: ['10.244.1.7'], conditions: { ready: false } }]),
  ],
};
