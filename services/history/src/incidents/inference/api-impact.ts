import type { TargetStates } from '../availability/states.js';
import type { ApiOutages } from '../model/api-outages.js';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Disturbance } from '../model/failures.js';
import { type BoundedSpan, covers, forever, mergeSpans, type Span, subtractSpans } from '../model/spans.js';
import { inFlightMs, lateReportMs, reactionMs } from '../model/tolerances.js';
import { apiRisks, apiTiming } from './api-risks.js';
import { attributeOutages, spansOwnedBy } from './attribution.js';
import type { IncidentGraph, Incidents } from './graph.js';

/** The pieces of API outages that belong to one incident. */
export interface ApiImpact {
  readonly writes: readonly BoundedSpan[];
  readonly reads: readonly BoundedSpan[];
  readonly slow: ApiOutages['slowRequests'];
  /** The write stalls of individual apiservers. */
  readonly byServer: readonly (Span & { readonly server: string })[];
  readonly futileWaits: readonly Disturbance[];
  /** The periods after stalls in which new requests were still slow. */
  readonly slowAfterwards: readonly (Span & { readonly lastSeenMs?: number })[];
}

export const allSpansOf = (impact: ApiImpact): Span[] => Object.values(impact).flat();

/** Returns a function that gives an incident's impact on the API. `undefined` has the unexplained pieces. */
export function attributeApiOutages(
  model: ClusterModel,
  states: TargetStates,
  incidents: Incidents,
): (graph: IncidentGraph | undefined) => ApiImpact {
  const { api, evidence } = model;
  const timing = { ...apiTiming, nowMs: evidence.nowMs };
  const risks = apiRisks(model, incidents);
  const writes = attributeOutages(api.writes, risks, timing);
  const reads = attributeOutages(api.reads, risks, timing);
  const byServer = [...new Set(api.byServer.map(({ server }) => server))].flatMap((server) =>
    attributeOutages(
      api.byServer.filter((outage) => outage.server === server),
      apiRisks(model, incidents, server),
      timing,
    ).map((piece) => ({ ...piece, server })),
  );
  const stallRisks = writes.flatMap((piece) => (piece.owner ? { ...piece, leadMs: inFlightMs } : []));
  const slowOwners = api.slowRequests.map(
    (request) => attributeOutages([request], [stallRisks, ...risks], timing)[0]?.owner,
  );
  return (graph) => {
    const ownWrites = spansOwnedBy(writes, graph);
    const ownStalls = byServer.flatMap(({ owner, ...stall }) => (owner === graph ? stall : []));
    const slowSpans = [...ownWrites, ...ownStalls].flatMap(({ toMs }) => slownessAfter(toMs, api));
    return {
      writes: markApiBounds(ownWrites, api, states),
      reads: markApiBounds(spansOwnedBy(reads, graph), { ...api, writes: api.reads }, states),
      slow: api.slowRequests.filter((_, index) => slowOwners[index] === graph),
      byServer: ownStalls,
      futileWaits: api.futileWaits.filter(({ onset }) => incidents.ownerOf(onset) === graph),
      // A slow request is reported only when it has finished.
      slowAfterwards: subtractSpans(slowSpans, api.writes).map((span) =>
        isLasting(span) && evidence.nowMs - span.toMs < lateReportMs
          ? { ...span, toMs: forever, lastSeenMs: span.toMs }
          : span,
      ),
    };
  };
}

/** Slowness of this length is an outage, and not only the time that the apiservers need to catch up. */
export const isLasting = ({ fromMs, toMs }: Span): boolean => toMs - fromMs >= lateReportMs;

/** Marks the stalls that may have begun earlier, or that clients may have felt for longer. */
export function markApiBounds(stalls: readonly Span[], api: ApiOutages, states: TargetStates): BoundedSpan[] {
  const hasUnknownStart = ({ fromMs }: Span) =>
    api.writes.some((outage) => outage.fromMs === fromMs && outage.isStartUnknown);
  const hasUnknownEnd = ({ toMs }: Span) =>
    states.spans.some(({ state, fromMs }) => state === 'not-observed' && fromMs === toMs) ||
    slownessAfter(toMs, api).some((span) => covers(span, toMs + reactionMs));
  return stalls.map((stall) =>
    hasUnknownStart(stall) || hasUnknownEnd(stall) ? { ...stall, isLowerBound: true } : stall,
  );
}

/** One success ends a stall, but on a busy machine the apiservers may take many more seconds to catch up. */
function slownessAfter(endMs: number, { slowSpans, etcdStalls }: ApiOutages): Span[] {
  // An apiserver that remains without etcd is not catching up. Its stall is reported separately.
  const stillStalled = etcdStalls.filter(({ fromMs, toMs }) => fromMs < endMs && endMs + lateReportMs < toMs);
  const isCatchingUp = (name: string) => stillStalled.every(({ server }) => server !== name);
  const later = slowSpans.filter(({ fromMs, server }) => fromMs >= endMs && isCatchingUp(server));
  const [first] = mergeSpans(later, reactionMs);
  return first !== undefined && first.fromMs - endMs <= reactionMs
    ? [{ fromMs: endMs, toMs: first.toMs }]
    : [];
}
