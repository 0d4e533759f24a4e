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
export function informedObjects({ namespaces, services, slices }: Informers): ClusterObjects {
  const byService = slices.index(({ metadata }) => [
    `${metadata.namespace}/${metadata.labels?.[serviceNameLabel] ?? ''}`,
  ]);
  const byClusterIp = services.index(clusterIpsOf);
  const byEndpointIp = slices.index(endpointIpsOf);
  return {
    hasNamespace: (name) => namespaces.get(name) !== undefined,
    service: (namespace, name) => services.get(`${namespace}/${name}`),
    slicesOf: (namespace, service) => byService.get(`${namespace}/${service}`),
    servicesAt: (address) => byClusterIp.get(address),
    slicesAt: (address) => byEndpointIp.get(address),
  };
}
