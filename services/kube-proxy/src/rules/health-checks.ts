import type { EndpointSlice, Service } from '@kubelab/api';
import { isReady } from './endpoints.js';
import { isProxied, slicesByService } from './rules.js';

/**
 * The response at a Service's healthCheckNodePort, which shows load balancers whether this node has
 * endpoints.
 */
export interface HealthCheck {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  /** Number of ready endpoints on this node. */
  readonly localEndpoints: number;
}

/**
 * Returns the health checks of this node: one for each LoadBalancer Service with
 * externalTrafficPolicy Local. Pure.
 */
export function healthChecks(input: {
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly nodeName: string;
}): HealthCheck[] {
  const checkedServices = input.services.filter(
    (service) =>
      isProxied(service) &&
      service.spec?.type === 'LoadBalancer' &&
      service.spec.externalTrafficPolicy === 'Local' &&
      (service.spec.healthCheckNodePort ?? 0) !== 0,
  );
  if (checkedServices.length === 0) return [];
  const slices = slicesByService(input.slices);
  return checkedServices.map(({ metadata: { namespace = '', name }, spec }) => {
    const endpoints = (slices.get(`${namespace}/${name}`) ?? []).flatMap((slice) => slice.endpoints ?? []);
    const readyLocalEndpoints = endpoints.filter(
      (endpoint) => endpoint.nodeName === input.nodeName && isReady({ endpoint }),
    );
    const localEndpoints = new Set(readyLocalEndpoints.map(({ addresses }) => addresses[0])).size;
    return { namespace, name, port: spec?.healthCheckNodePort ?? 0, localEndpoints };
  });
}
