// Overload episodes that no client noticed are folded into one line of an incident list.

import { formatTimeSpan, pluralize } from './incident-text.js';
import type { IncidentSummary } from './incidents.js';

/** A shorter API stall only delays requests. From this length on, a stall is an incident by itself. */
const stallMaxMs = 5_000;
const listedIdsMax = 5;

function longestStallMs({ effect }: IncidentSummary): number {
  const stalls = [...(effect?.noWrites ?? []), ...(effect?.noReads ?? []), ...(effect?.servers ?? [])];
  return Math.max(0, ...stalls.map(({ fromMs, toMs = Number.POSITIVE_INFINITY }) => toMs - fromMs));
}

export function isHarmlessOverload(incident: IncidentSummary): boolean {
  const { origin, open, effect } = incident;
  const hasOutage = effect?.timelines?.some(
    ({ target, intervals }) =>
      ['dns', 'load-balancer'].includes(target) && intervals.some(({ state }) => state === 'down'),
  );
  return (
    origin === 'overload' &&
    open.length === 0 &&
    effect?.services.length === 0 &&
    effect.unexplainedServices === undefined &&
    !hasOutage &&
    longestStallMs(incident) < stallMaxMs
  );
}

/** Returns `2 overload episodes without an observed outage (1, 4); the longest API stall took 1.2 s`. */
export function overloadEpisodesText(episodes: readonly IncidentSummary[]): string {
  const ids = episodes.map(({ id }) => String(id));
  const listedIds = ids.length > listedIdsMax ? ['...', ...ids.slice(-listedIdsMax)] : ids;
  const stallMs = Math.max(...episodes.map(longestStallMs));
  const stallText = stallMs > 0 ? `; the longest API stall took ${formatTimeSpan(stallMs)}` : '';
  return `${pluralize(episodes.length, 'overload episode')} without an observed outage (${listedIds.join(', ')})${stallText}`;
}
