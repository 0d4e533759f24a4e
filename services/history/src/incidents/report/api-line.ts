import { formatTimeSpan } from '@kubelab/history/incident-text';
import { spansWithState } from '../availability/states.js';
import { type ApiImpact, isLasting } from '../inference/api-impact.js';
import type { Assessment } from '../inference/assessment.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { isExit } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind } from '../model/names.js';
import { forever, intersectSpans, mergeSpans, overlap, type Span, totalDurationMs } from '../model/spans.js';
import { reactionMs, simultaneousMs } from '../model/tolerances.js';
import { type ImpactLine, markUnattributed } from './impact-lines.js';
import { durationText, listText } from './phrases.js';

const subject = 'the API';
export const unknownApiImpact = 'The impact on API clients is unknown';

/**
 * Returns the line of an incident report that describes the impact on the API, such as "The API stayed up".
 */
export function describeApiImpact(assessment: Assessment, model: ClusterModel): ImpactLine {
  const { graph, api, observed } = assessment;
  const { nowMs } = model.evidence;
  if (api.writes.length > 0) return describeOutage(assessment, model);
  const serverStalls = serverStallText(assessment, model);
  const downSpans = observed.apiOutages;
  const isFullyObserved = spansWithState(observed.api, 'not-observed').length === 0;
  if (serverStalls !== undefined) {
    // These stalls can outlast the observed period, which ends when the apiserver's clients have moved.
    const sharedStalls = intersectSpans([model.api.writes, notableServerStalls(assessment, model)]);
    let others = '';
    if (totalDurationMs(sharedStalls, nowMs) >= reactionMs)
      others = markUnattributed(`, and through all apiservers for ${durationText(sharedStalls, nowMs)}`);
    // During an election, no apiserver can write, even if an idle one has measured no stall.
    else if (isFullyObserved && downSpans.length === 0 && !graph.has('raft.elected'))
      others = ', while another apiserver kept serving';
    return { subject, severity: 'degraded', text: serverStalls + others };
  }
  if (downSpans.length > 0) {
    const text = markUnattributed(`API writes stalled for ${durationText(downSpans, nowMs)}`);
    return { subject, severity: 'unattributed', lengthMs: totalDurationMs(downSpans, nowMs), text };
  }
  if (!isFullyObserved) {
    return { subject, severity: 'unknown', text: unknownApiImpact };
  }
  const failedServers = graph
    .losses()
    .flatMap(({ name }) => (isComponentKind(name, 'apiserver', 'endpoint') ? name : []));
  if (failedServers.length === 0) return { subject, severity: 'up', text: 'The API stayed up' };
  const text = `The API stayed up, but clients of ${listText([...new Set(failedServers)])} had to reconnect`;
  return { subject, severity: 'degraded', text };
}

/**
 * Returns extra sentences about individual apiservers or requests that stalled for longer than
 * `describeApiImpact` reports.
 */
export function apiCaveats(assessment: Assessment, model: ClusterModel): string[] {
  const { api } = assessment;
  const hasStalled = api.writes.length > 0;
  const thresholdMs = hasStalled ? totalDurationMs(api.writes, model.evidence.nowMs) + simultaneousMs : 0;
  const serverStalls = hasStalled ? serverStallText(assessment, model, thresholdMs) : undefined;
  // The line about a single apiserver's stall already covers its requests.
  const isCovered = (request: Span) =>
    !hasStalled && notableServerStalls(assessment, model).some((stall) => overlap(stall, request));
  const slowRequests = isShared(api, model) ? [] : api.slow.filter((request) => !isCovered(request));
  const slowByKind = Multimap.of(slowRequests, ({ request }) => [request]);
  const slowRequestTexts = [...slowByKind].flatMap(([request, spans]) => {
    const slowestMs = Math.max(...spans.map(({ fromMs, toMs }) => toMs - fromMs));
    return slowestMs > thresholdMs
      ? `The slowest API ${request} request took ${formatTimeSpan(slowestMs)}`
      : [];
  });
  return [
    ...connectionCaveats(api, model),
    ...(serverStalls === undefined ? [] : [serverStalls]),
    ...slowRequestTexts,
    ...(totalDurationMs(api.slowAfterwards, forever) < 2 * simultaneousMs ||
    api.slowAfterwards.some(isLasting)
      ? []
      : [
          `Some API requests stayed slow for ${durationText(api.slowAfterwards, model.evidence.nowMs)} after the stall, so clients with a short timeout may have failed for that much longer`,
        ]),
  ];
}

/** On a slow link, writes keep completing, so the stall is only the wait for the first of them. */
export function slownessLines({ api }: Assessment, nowMs: number): ImpactLine[] {
  if (!api.slowAfterwards.some(isLasting)) return [];
  const stalls = api.writes.length > 0 ? api.writes : api.byServer;
  const spans = mergeSpans([...stalls, ...api.slowAfterwards]);
  const text = `${api.writes.length > 0 ? '' : 'Some '}API requests were stalled or slow for ${durationText(spans, nowMs)}`;
  return [{ subject, severity: 'down', lengthMs: totalDurationMs(spans, nowMs), text }];
}

/** Describes what only the clients that opened new connections have experienced. */
function connectionCaveats({ writes, futileWaits }: ApiImpact, { api, evidence }: ClusterModel): string[] {
  const unansweredMs = totalDurationMs(intersectSpans([writes, api.unansweredSpans]), evidence.nowMs);
  const deadServers = listText([...new Set(futileWaits.map(({ onset }) => onset.name))]);
  return [
    unansweredMs >= simultaneousMs &&
      `For ${formatTimeSpan(unansweredMs)} of the API's stall, new connections got no response, while open ones may have worked`,
    deadServers !== '' &&
      `Some new API connections stalled, because the API endpoint still tried ${deadServers}`,
  ].filter((text) => text !== false);
}

/** Returns the stalls of single apiservers that clearly outlast those of the whole API. */
export function notableServerStalls({ api }: Assessment, model: ClusterModel): ApiImpact['byServer'] {
  const { nowMs } = model.evidence;
  return api.byServer.filter((span) => {
    const apiWideOutages = model.api.writes.filter((outage) => overlap(outage, span));
    return (
      totalDurationMs([span], nowMs) >
      totalDurationMs(apiWideOutages, nowMs) + (apiWideOutages.length === 0 ? 0 : simultaneousMs)
    );
  });
}

function serverStallText(assessment: Assessment, model: ClusterModel, lengthMinMs = 0): string | undefined {
  const byServer = Multimap.of(notableServerStalls(assessment, model), ({ server }) => [server]);
  const stalls = [...byServer]
    .filter(([, spans]) => totalDurationMs(spans, model.evidence.nowMs) >= lengthMinMs)
    .map(([server, spans]) => `through ${server} for ${durationText(spans, model.evidence.nowMs)}`);
  return stalls.length === 0 ? undefined : `API writes stalled ${listText(stalls)}`;
}

/** Returns the stalls that contain these pieces, in their full length. */
function wholeStallsOf(pieces: readonly Span[], { api }: ClusterModel): Span[] {
  return api.writes.filter((stall) => pieces.some((piece) => overlap(piece, stall)));
}

/** Whether a notable part of the incident's stalls belongs to another incident, or to none. */
function isShared({ writes }: Pick<ApiImpact, 'writes'>, model: ClusterModel): boolean {
  const { nowMs } = model.evidence;
  return (
    totalDurationMs(wholeStallsOf(writes, model), nowMs) - totalDurationMs(writes, nowMs) >= simultaneousMs
  );
}

function describeOutage({ api, servedMs, totalFailures }: Assessment, model: ClusterModel): ImpactLine {
  const { nowMs } = model.evidence;
  const laterStalls = api.writes.slice(1).filter(({ fromMs }) => servedMs !== undefined && fromMs > servedMs);
  const initialStalls = api.writes.slice(0, api.writes.length - laterStalls.length);
  const lengthMs = totalDurationMs(initialStalls, nowMs);
  const initialReads = api.reads.filter(({ fromMs }) => fromMs < (laterStalls[0]?.fromMs ?? forever));
  // After a long outage, reads can recover a moment before writes.
  const toleranceMs = Math.max(simultaneousMs, 0.02 * lengthMs);
  const includesReads =
    initialReads.length > 0 && lengthMs - totalDurationMs(initialReads, nowMs) < toleranceMs;
  // Without a running apiserver or API endpoint, requests fail instead of waiting.
  const isRefusing = totalFailures.some(
    ({ componentKind, onset }) =>
      ['apiserver', 'endpoint'].includes(componentKind) &&
      (isExit(onset) || (componentKind === 'endpoint' && onset.containerState === 'disconnected')),
  );
  const failure = isRefusing
    ? 'The API was down'
    : `API ${includesReads ? 'reads and writes' : 'writes'} stalled`;
  const clauses = [
    `${failure} for ${durationText(initialStalls, nowMs)}`,
    isShared({ writes: initialStalls }, model) &&
      `within an outage of ${durationText(wholeStallsOf(initialStalls, model), nowMs)}`,
    laterStalls.length > 0 && `and later for ${durationText(laterStalls, nowMs, 'another ')}`,
  ];
  return { subject, severity: 'down', lengthMs, text: clauses.filter(Boolean).join(', ') };
}
