import type { IncidentImpact, Interval } from '@kubelab/history/availability';

const servicesMax = 3;

/**
 * Summarizes an incident's impact for the incident list, such as "Affected: API writes, Service web".
 * Undefined if no outage was measured.
 */
export function summarizeImpact({
  noWrites,
  services,
}: Pick<IncidentImpact, 'noWrites' | 'services'>): string | undefined {
  const formatLabel = (name: string, outages: readonly Interval[]) =>
    outages.some(({ toMs }) => toMs === undefined) ? `${name} (still failing)` : name;
  // `noWrites`, `noPod` and `failing` are lists of outage intervals. An interval without `toMs` has not ended
  // yet.
  const affectedLabels = [
    ...(noWrites.length === 0 ? [] : [formatLabel('API writes', noWrites)]),
    ...services
      .slice(0, servicesMax)
      .map(({ service, noPod, failing }) =>
        formatLabel(`Service ${service.replace(/^default\//, '')}`, [...noPod, ...failing]),
      ),
    ...(services.length > servicesMax ? [`${services.length - servicesMax} more`] : []),
  ];
  return affectedLabels.length === 0 ? undefined : `Affected: ${affectedLabels.join(', ')}`;
}
