// Finds the API stalls that nothing else explains, and returns events that make them incidents.

import type { ClusterModel } from '../model/cluster-model.js';
import { createEvent, type Event, is, isAbout } from '../model/events.js';
import { isComponentKind } from '../model/names.js';
import { covers, subtractSpans, totalDurationMs, widenSpan } from '../model/spans.js';
import { expiryMs, lateReportMs, reactionMs } from '../model/tolerances.js';
import { apiTiming, eventRisks } from './api-risks.js';
import { attributeOutages, spansOwnedBy } from './attribution.js';

/** Returns a symptom for each long stall of the whole API during which nothing was at risk. */
export function findUnexplainedStalls(model: ClusterModel): Event[] {
  const { api, events, shutdowns, briefPauses, evidence } = model;
  const { nowMs } = evidence;
  const suspects = events.filter((event) => !isAbout(event, 'api') && !briefPauses.has(event));
  const pieces = attributeOutages(api.writes, Object.values(eventRisks(suspects, model)), {
    ...apiTiming,
    nowMs,
  });
  const apiserverStarts = events.filter(
    (event) => is(event, 'component.started') && isComponentKind(event.name, 'apiserver'),
  );
  const stallFields = {
    kind: 'api.stalled',
    instance: 'the API',
    subject: 'api/all',
    group: 'api/all',
  } as const;
  return spansOwnedBy(pieces, undefined)
    .filter((stall) => totalDurationMs([stall], nowMs) >= lateReportMs)
    .filter((stall) => !shutdowns.some(({ timeMs }) => Math.abs(timeMs - stall.fromMs) < expiryMs))
    .filter((stall) => !apiserverStarts.some(({ timeMs }) => covers(widenSpan(stall, lateReportMs), timeMs)))
    .map(({ fromMs }) => createEvent({ ...stallFields, timeMs: fromMs }));
}

/**
 * Returns the events that begin and end each long stall of one apiserver, during which it was running and
 * another apiserver kept serving.
 */
export function findLoneStallEvents({ api, events, failures, evidence }: ClusterModel): Event[] {
  const writeEvents = events.filter(
    (event) => is(event, 'api.stalled', 'api.served') && event.name.endsWith('/writes'),
  );
  return api.etcdStalls.flatMap(({ server, ...stall }) => {
    const explainedSpans = [...api.writes, ...failures.filter(({ component }) => component === server)];
    const loneSpans = subtractSpans(
      [stall],
      explainedSpans.map((span) => widenSpan(span, reactionMs)),
    );
    if (totalDurationMs(loneSpans, evidence.nowMs) < lateReportMs) return [];
    return writeEvents.filter(
      (event) =>
        event.instance === server && event.timeMs === (is(event, 'api.stalled') ? stall.fromMs : stall.toMs),
    );
  });
}
