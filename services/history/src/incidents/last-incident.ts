import type { IncidentSummary } from '@kubelab/history/incidents';
import { isHarmlessOverload } from '@kubelab/history/overload-episodes';
import { isOpen } from './archive.js';
import { longestTimeoutMs, recurrenceMs } from './model/tolerances.js';

/**
 * Returns the incident that the incident ID `last` refers to. That is the newest one that clients can have
 * noticed, unless it is an overload or an unexplained symptom that followed an identified failure.
 * `incidents` is sorted by start time.
 */
export function resolveLastIncident(incidents: readonly IncidentSummary[]): IncidentSummary | undefined {
  const newest = incidents.findLast((incident) => !isHarmlessOverload(incident)) ?? incidents.at(-1);
  const newestFailure = incidents.findLast(({ origin = 'failure' }) => origin === 'failure');
  if (newest === undefined || newestFailure === undefined) return newest;
  return newest.startMs - newestFailure.lastMs < (isOpen(newestFailure) ? recurrenceMs : longestTimeoutMs)
    ? newestFailure
    : newest;
}
