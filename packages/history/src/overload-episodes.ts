// Overload episodes are folded into one line of an incident list.

import { pluralize } from '@kubelab/world/helpers';
import type { Interval } from './availability.js';
import { formatTimeSpan } from './incident-text.js';
import type { IncidentSummary } from './incidents.js';

/** A shorter API stall only delays requests. From this length on, a stall is an incident by itself. */
const stallMaxMs = 5_000;
const listedMax = 5;
/** If this many components hit the same CPU limit together, the limit applies to the whole cluster. */
export const sharedLimitCount = 4;

const lengthOf = ({ fromMs, toMs = Number.POSITIVE_INFINITY }: Interval) => toMs - fromMs;

export const isOverloadEpisode = ({ origin }: IncidentSummary): boolean => origin === 'overload';

/** Returns the Services that failed during the episode, and that no other incident explains. */
function failedTargetsOf({ effect }: IncidentSummary): string[] {
  const services = [...effect.services.map(({ service }) => service), ...(effect.unexplainedServices ?? [])];
  return services.map((service) => `Service ${service.replace(/^default\//, '')}`);
}

/** Whether it is an overload episode that no client can have noticed. Live output leaves those out. */
export function isHarmlessOverload(incident: IncidentSummary): boolean {
  const { open, effect } = incident;
  const stalls = [...effect.noWrites, ...effect.noReads, ...effect.servers];
  return (
    isOverloadEpisode(incident) &&
    open.length === 0 &&
    failedTargetsOf(incident).length === 0 &&
    stalls.every((stall) => lengthOf(stall) < stallMaxMs)
  );
}

/** Returns `The machine was short of CPU time in 2 episodes (1, 4); the longest API stall took 1.2 s`. */
export function overloadEpisodesText(episodes: readonly IncidentSummary[]): string {
  const shorten = (items: readonly string[]) =>
    (items.length > listedMax ? ['...', ...items.slice(-listedMax)] : items).join(', ');
  const [longest] = episodes
    .flatMap(({ effect }) => effect.noWrites)
    .filter(({ toMs }) => toMs !== undefined)
    .sort((a, b) => lengthOf(b) - lengthOf(a));
  const targets = [...new Set(episodes.flatMap(failedTargetsOf))];
  const open = [...new Set(episodes.flatMap((episode) => episode.open))];
  return [
    `The machine was short of CPU time in ${pluralize(episodes.length, 'episode')} (${shorten(episodes.map(({ id }) => String(id)))})`,
    longest &&
      `the longest API stall took ${longest.isLowerBound ? 'at least ' : ''}${formatTimeSpan(lengthOf(longest))}`,
    targets.length > 0 && `requests to ${shorten(targets)} failed meanwhile`,
    open.length > 0 && `open: ${shorten(open)}`,
  ]
    .filter(Boolean)
    .join('; ');
}
