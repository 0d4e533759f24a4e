// Looks up the outages that incidents report for the present.

import type { Interval } from './availability.js';
import { downServicesOf } from './incident-activity.js';
import type { IncidentSummary } from './incidents.js';

const isOngoing = ({ toMs }: Interval) => toMs === undefined;
const isCurrent = ({ state, isStale }: IncidentSummary) => state !== 'unknown' && !isStale;

/** Returns the state of each Service, as `NAMESPACE/NAME`, whose outage continues. */
export function serviceOutagesOf(incidents: readonly IncidentSummary[]): Map<string, 'down' | 'degraded'> {
  const degraded = incidents
    .filter(isCurrent)
    .flatMap(({ effect }) => effect.services)
    .filter((impact) => impact.degraded.some(isOngoing));
  return new Map<string, 'down' | 'degraded'>([
    ...degraded.map(({ service }) => [service, 'degraded'] as const),
    ...downServicesOf(incidents).map((service) => [service, 'down'] as const),
  ]);
}

/** Returns the incident that reports a continuing outage of all load balancers, or of cluster DNS. */
export function gatewayOutageOf(
  incidents: readonly IncidentSummary[],
  gateway: 'load-balancer' | 'dns',
): IncidentSummary | undefined {
  return incidents
    .filter(isCurrent)
    .find(({ effect }) =>
      effect.timelines.some(
        ({ target, intervals }) =>
          target === gateway && intervals.some((part) => part.state === 'down' && isOngoing(part)),
      ),
    );
}
