// Reads from the open incidents whether the API or Services are failing their clients at present.

import type { Interval } from '@kubelab/history/availability';
import { freshAgeMaxMs } from '@kubelab/history/freshness';
import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { Freshness, IncidentList, IncidentSummary } from '@kubelab/history/incidents';
import { gatewayOutageOf, serviceOutagesOf } from '@kubelab/history/open-outages';
import { isOverloadEpisode } from '@kubelab/history/overload-episodes';
import { pluralize } from '@kubelab/world/helpers';

/**
 * Under a slow disk or a lossy link, stalls alternate with single successes. Their sum over this period gives
 * a steady verdict.
 */
const windowMs = 10_000;
/** The least sums that count. An election is a single, shorter stall. */
const stalledMsMin = { single: 3_000, repeated: 1_000 };
/** A stall counts as present for this long after its end, which bridges those single successes. */
const stallGapMs = 1_000;

/**
 * Pods get this long to come back after a fault or a component failure. A Service that is still failing then
 * has a problem of its own, which must not keep the cluster from being ready.
 */
const aftermathMs = 30_000;
const listedServicesMax = 3;

export const unreachableServicesText = (verb: string): string => `published Services ${verb} unreachable`;

export interface ClientTrouble {
  readonly incident: number;
  readonly text: string;
  readonly stalledServers: readonly string[];
  /** No write has completed during the whole window. */
  readonly isTotal: boolean;
}

/**
 * Returns the API's trouble in the latest open incident that has any, and then the trouble of Services.
 * `servers` are the ready apiservers. A busy machine alone, an application's own failure, or a list that is
 * older than the window, yields nothing.
 */
export function findClientTroubles(
  { incidents, freshness }: IncidentList,
  servers: readonly string[],
): ClientTrouble[] {
  if (freshness.ageMs > windowMs) return [];
  const open = incidents.filter(isOpenFailure);
  const apiTroubles = open
    .map(withEarlierStalls)
    .flatMap(
      (incident) =>
        slownessOf(incident, freshness) ?? stallOf(incident, servers, freshness) ?? errorsOf(incident) ?? [],
    );
  return [
    ...apiTroubles.slice(-1),
    ...open.flatMap((incident) => serviceTroubleOf(incident, freshness) ?? []),
  ];
}

/** Clients meet the stalls of all incidents, so an incident that stalls continues those before it. */
function withEarlierStalls(incident: IncidentSummary, _: number, open: IncidentSummary[]): IncidentSummary {
  const { effect } = incident;
  const latestMs = Math.max(...[...effect.noWrites, ...effect.servers].map(({ fromMs }) => fromMs));
  const hasBegun = ({ fromMs }: Interval) => fromMs <= latestMs;
  const noWrites = open.flatMap((other) => other.effect.noWrites).filter(hasBegun);
  const servers = open.flatMap((other) => other.effect.servers).filter(hasBegun);
  return { ...incident, effect: { ...effect, noWrites, servers } };
}

/**
 * Returns why the lack of a trouble does not prove that clients are served, or undefined if it does. A
 * failure shows only after a client has timed out and a proxy has reported that, which can take a window.
 */
export function findEvidenceGap(list: IncidentList | undefined): string | undefined {
  if (list === undefined) return 'the effect on clients is unknown, because history-0 did not respond';
  const { asOfMs, ageMs } = list.freshness;
  const isNew = ({ fromMs, toMs }: Interval) => toMs === undefined && asOfMs - fromMs < windowMs;
  const incident = list.incidents.filter(isOpenFailure).findLast((open) => causesOf(open).some(isNew));
  if (incident !== undefined) return `the effect of incident ${incident.id} on clients is not measured yet`;
  if (ageMs <= freshAgeMaxMs) return undefined;
  return `the effect on clients is not measured for the last ${formatTimeSpan(ageMs)}`;
}

const isOpenFailure = (incident: IncidentSummary): boolean =>
  ['ongoing', 'recovered'].includes(incident.state) && !incident.isStale && !isOverloadEpisode(incident);

const causesOf = ({ faultPeriods = [], downtimes }: IncidentSummary): Interval[] => [
  ...faultPeriods,
  ...downtimes,
];

/** Returns how long writes have stalled within the window, or 0 if that is too little to count. */
function notableStallMs(stalls: readonly Interval[], asOfMs: number): number {
  const lengthsMs = stalls
    .map(({ fromMs, toMs = asOfMs }) => Math.min(toMs, asOfMs) - Math.max(fromMs, asOfMs - windowMs))
    .filter((lengthMs) => lengthMs > 0);
  const totalMs = lengthsMs.reduce((sum, lengthMs) => sum + lengthMs, 0);
  return totalMs >= stalledMsMin[lengthsMs.length > 1 ? 'repeated' : 'single'] ? totalMs : 0;
}

const shareOfWindowText = (ms: number): string => `${formatTimeSpan(ms)} of the last ${windowMs / 1_000} s`;

function stallOf(
  { id, effect }: IncidentSummary,
  servers: readonly string[],
  { asOfMs }: Freshness,
): ClientTrouble | undefined {
  const describe = (path: string, stalledMs: number) =>
    `writes${path} stalled for ${shareOfWindowText(stalledMs)}`;
  const stallsOf = (name: string) => effect.servers.filter(({ server }) => server === name);
  const isPresent = ({ toMs = asOfMs }: Interval) => asOfMs - toMs < stallGapMs;
  const stallsNow = (name: string) => [...effect.noWrites, ...stallsOf(name)].some(isPresent);
  const totalMs = notableStallMs(effect.noWrites, asOfMs);
  if (totalMs > 0)
    return {
      incident: id,
      text: describe('', totalMs),
      stalledServers: servers.filter(stallsNow),
      isTotal: totalMs >= windowMs,
    };
  const serverMs = (name: string) => notableStallMs(stallsOf(name), asOfMs);
  const stalledServers = servers.filter((name) => serverMs(name) > 0);
  if (stalledServers.length === 0) return undefined;
  const text = describe(` through ${stalledServers.join(', ')}`, Math.max(...stalledServers.map(serverMs)));
  return { incident: id, text, stalledServers: stalledServers.filter(stallsNow), isTotal: false };
}

/** An incident is ongoing while its errors continue. One with a failed component may be for other reasons. */
function errorsOf({
  id,
  state,
  effect: { apiErrors },
  downtimes,
}: IncidentSummary): ClientTrouble | undefined {
  if (apiErrors === undefined || state !== 'ongoing' || downtimes.length > 0) return undefined;
  const text = `at least ${pluralize(apiErrors.failed + apiErrors.abandoned, 'API request')} failed or timed out`;
  return { incident: id, text, stalledServers: [], isTotal: false };
}

function slownessOf({ id, effect }: IncidentSummary, { asOfMs }: Freshness): ClientTrouble | undefined {
  const slow = (effect.slow ?? []).map(({ fromMs, toMs, lastSeenMs }) => ({
    fromMs,
    toMs: toMs ?? lastSeenMs,
  }));
  const totalMs = notableStallMs([...effect.noWrites, ...slow], asOfMs);
  // The apiservers may need a moment to catch up after an election.
  if (notableStallMs(slow, asOfMs) < stalledMsMin.single) return undefined;
  const text = `API requests were stalled or slow for ${shareOfWindowText(totalMs)}`;
  return { incident: id, text, stalledServers: [], isTotal: false };
}

function serviceTroubleOf(
  incident: IncidentSummary,
  { asOfMs, ageMs }: Freshness,
): ClientTrouble | undefined {
  if (!causesOf(incident).some(({ toMs = asOfMs }) => asOfMs - toMs < aftermathMs)) return undefined;
  // An outage in an old list may have ended.
  const [is, are, fail] = ageMs > freshAgeMaxMs ? ['was', 'were', 'failed'] : ['is', 'are', 'fail'];
  const outages = [...serviceOutagesOf([incident])];
  const describe = (wantedState: string, sentence: (subject: string, verb: string) => string) => {
    const names = outages.flatMap(([service, state]) => (state === wantedState ? service : []));
    if (names.length < 2) return names.map((name) => sentence(`Service ${name}`, is));
    return [
      sentence(
        names.length > listedServicesMax ? `${names.length} Services` : `Services ${names.join(' and ')}`,
        are,
      ),
    ];
  };
  const texts = [
    ...(gatewayOutageOf([incident], 'load-balancer') ? [unreachableServicesText(are)] : []),
    ...(gatewayOutageOf([incident], 'dns') ? [`cluster DNS ${is} unavailable`] : []),
    ...describe('down', (subject, verb) => `${subject} ${verb} down`),
    ...describe('degraded', (subject) => `some connections to ${subject} ${fail}`),
  ];
  if (texts.length === 0) return undefined;
  return { incident: incident.id, text: texts.join(', '), stalledServers: [], isTotal: false };
}
