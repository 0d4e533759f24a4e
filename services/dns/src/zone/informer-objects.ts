import type { EndpointSlice, Namespace, Service } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
import { type ClusterObjects, clusterIpsOf, endpointIpsOf, serviceNameLabel } from './objects.js';

interface Informers {
  readonly namespaces: Informer<Namespace>;
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
}

/**
 * Gives the DNS server its Namespaces, Services and EndpointSlices directly from informer caches, so every
 * query sees the latest cached state.
 */
export function objectsFromInformers({ namespaces, services, slices }: Informers): ClusterObjects {
  const slicesByService = slices.addIndex(({ metadata }) => [
    `${metadata.namespace}/${metadata.labels?.[serviceNameLabel] ?? ''}`,
  ]);
  const servicesByIp = services.addIndex(clusterIpsOf);
  const slicesByIp = slices.addIndex(endpointIpsOf);
  return {
    hasNamespace: (name) => namespaces.get(name) !== undefined,
    service: (namespace, name) => services.get(`${namespace}/${name}`),
    slicesOf: (namespace, service) => slicesByService.get(`${namespace}/${service}`),
    servicesWithIp: (address) => servicesByIp.get(address),
    slicesWithIp: (address) => slicesByIp.get(address),
  };
}
