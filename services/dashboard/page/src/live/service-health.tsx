import { gatewayOutageOf, serviceOutagesOf } from '@kubelab/history/open-outages';
import { computed, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { computeServiceReadiness } from '../model/service-readiness.js';
import { useEndpointSlices } from '../objects/cluster-feeds.js';
import { recentIncidents } from './recent-incidents.js';

/** `NAMESPACE/NAME` of the Services that select pods, and have no ready endpoint. */
export const servicesWithoutEndpoints = signal<readonly string[]>([]);

const currentIncidents = computed(() =>
  recentIncidents.value.error === '' ? recentIncidents.value.incidents : [],
);

/** Also has the Services whose outage an incident reports although they have ready endpoints. */
export const serviceOutages = computed(
  () =>
    new Map([
      ...serviceOutagesOf(currentIncidents.value),
      ...servicesWithoutEndpoints.value.map((service) => [service, 'down'] as const),
    ]),
);

/** The incidents in which no load balancer, or no DNS server, is running. */
export const gatewayOutages = computed(() => ({
  loadBalancer: gatewayOutageOf(currentIncidents.value, 'load-balancer'),
  dns: gatewayOutageOf(currentIncidents.value, 'dns'),
}));

/** A navigation bar indicator that counts the Services that are down or degraded. */
export function ServiceHealth() {
  const endpointSliceFeed = useEndpointSlices();
  useEffect(() => {
    const hasEndpointsByService = computeServiceReadiness(endpointSliceFeed?.items.toSortedArray() ?? []);
    servicesWithoutEndpoints.value = [...hasEndpointsByService.keys()].filter(
      (service) => !hasEndpointsByService.get(service),
    );
  }, [endpointSliceFeed?.version.value]);
  const outages = serviceOutages.value;
  const states = [...new Set(outages.values())].sort().reverse().join(' or ');
  return outages.size === 0 ? null : (
    <a class="health health-bad" href="#/" title={[...outages.keys()].join(', ')}>
      <span class="dot" aria-hidden="true" />
      {outages.size === 1 ? '1 Service' : `${outages.size} Services`} {states}
    </a>
  );
}
