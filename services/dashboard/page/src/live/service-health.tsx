import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { clusterNowMs } from '../cluster-clock.js';
import { computeServiceReadiness } from '../model/service-readiness.js';
import { useEndpointSlices } from '../objects/cluster-feeds.js';
import { updateActivity } from './activity-feed.js';

/** `NAMESPACE/NAME` of the Services that select pods, and have no ready endpoint. */
export const servicesWithoutEndpoints = signal<readonly string[]>([]);

/**
 * A navigation bar indicator that counts the Services without ready endpoints. Also records their changes in
 * the activity feed.
 */
export function ServiceHealth() {
  const endpointSliceFeed = useEndpointSlices();
  useEffect(() => {
    const hasEndpointsByService = computeServiceReadiness(endpointSliceFeed?.items.toSortedArray() ?? []);
    servicesWithoutEndpoints.value = [...hasEndpointsByService.keys()].filter(
      (service) => !hasEndpointsByService.get(service),
    );
    updateActivity((activity) => activity.recordServices(hasEndpointsByService, clusterNowMs()));
  }, [endpointSliceFeed?.version.value]);
  const { length: downCount } = servicesWithoutEndpoints.value;
  return downCount === 0 ? null : (
    <a class="health health-bad" href="#/" title={servicesWithoutEndpoints.value.join(', ')}>
      <span class="dot" aria-hidden="true" />
      {downCount === 1 ? '1 Service' : `${downCount} Services`} down
    </a>
  );
}
