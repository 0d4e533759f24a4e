import type { IncidentSummary } from '@kubelab/history/incidents';
import type { ComponentReport } from './cards.js';

/** Returns the failed components, unless an incident is open. history-0 needs up to 10 s to open one. */
export function unreportedFailures(
  components: readonly Pick<ComponentReport, 'name' | 'state'>[],
  incidents: readonly IncidentSummary[],
): string[] {
  if (incidents.some(({ state }) => state === 'ongoing' || state === 'recovered')) return [];
  return components.filter(({ state }) => state === 'silent' || state === 'down').map(({ name }) => name);
}
