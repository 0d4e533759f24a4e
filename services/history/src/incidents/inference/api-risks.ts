// The periods in which incidents can stall the API, from the most certain explanation to the least.

import { componentsIn, hitsApiPath, isApiSymptom } from '../model/api-outages.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isExit, roleOf } from '../model/events.js';
import { isComponentKind } from '../model/names.js';
import { clipSpans, totalDurationMs } from '../model/spans.js';
import { detectionMs, inFlightMs, lateReportMs, reactionMs, timingErrorMs } from '../model/tolerances.js';
import type { Risk, RiskTable } from './attribution.js';
import { overloadOf } from './episodes.js';
import type { IncidentGraph, Incidents } from './graph.js';

export const apiTiming = { holdMs: detectionMs, gapMs: inFlightMs } as const;

/** Returns the conditions under which the API cannot serve until something is repaired. */
export function fatalConditionsOf({ conditions }: IncidentGraph): IncidentGraph['conditions'] {
  return conditions.filter(
    ({ type, name }) =>
      type === 'noQuorum' || (type === 'noInstance' && ['apiserver', 'endpoint'].includes(name)),
  );
}

/** Returns the risks that single events pose to the whole API, or to `server`. Each is owned by its event. */
export function eventRisks(
  events: readonly Event[],
  { actions, failures, api, evidence }: ClusterModel,
  server?: string,
) {
  // The clients of an unresponsive apiserver may overload the others. Brief stalls do not show that.
  const lastingFailures = failures.filter(
    (failure) =>
      failure.component === server ||
      !isComponentKind(failure.component, 'apiserver') ||
      totalDurationMs(clipSpans(api.writes, failure), evidence.nowMs) >= reactionMs,
  );
  const onsets = new Set(events.filter(hitsApiPath));
  return {
    onsets: [...onsets].map(
      (event): Risk<Event> => ({
        owner: event,
        fromMs: Math.min(event.earliestMs, event.timeMs),
        toMs: event.timeMs + (isExit(event) ? reactionMs : timingErrorMs),
        onsetMs: event.timeMs,
        leadMs: inFlightMs,
      }),
    ),
    symptoms: events
      .filter(isApiSymptom)
      .map((event) => ({ owner: event, fromMs: event.timeMs, toMs: event.timeMs, leadMs: lateReportMs })),
    // A slow disk, a lossy link or an unresponsive member can stall writes at any time.
    lasting: [...actions, ...lastingFailures]
      .filter(({ onset }) => onsets.has(onset) && is(onset, 'fault.injected', 'component.silent'))
      .map(({ onset, fromMs, toMs }) => ({ owner: onset, fromMs, toMs: toMs + timingErrorMs })),
    // While an apiserver is down, the others get its clients, and may not keep up with new connections.
    overflows: failures
      .filter(({ component, onset }) => isComponentKind(component, 'apiserver') && onsets.has(onset))
      .flatMap(({ onset, ...period }) =>
        clipSpans(api.unansweredSpans, period).map((span) => ({
          owner: onset,
          leadMs: lateReportMs,
          ...span,
        })),
      ),
  };
}

/** Returns the risks of the whole API, or of one apiserver. */
export function apiRisks(
  model: ClusterModel,
  incidents: Incidents,
  server?: string,
): RiskTable<IncidentGraph> {
  const { graphs, ownerOf } = incidents;
  const isOfServer = (event: Event) => server !== undefined && componentsIn(event).includes(server);
  const isOfOtherServer = (event: Event) =>
    server !== undefined &&
    !isOfServer(event) &&
    componentsIn(event).some((name) => isComponentKind(name, 'apiserver'));
  const events = [...new Set(graphs.flatMap(({ links }) => [...links.keys()]))];
  const byIncident = (risks: readonly Risk<Event>[]) =>
    risks.flatMap((risk) => {
      const owner = risk.owner && ownerOf(risk.owner);
      return owner === undefined ? [] : { ...risk, owner };
    });
  const own = eventRisks(events.filter(isOfServer), model, server);
  const { onsets, symptoms, lasting, overflows } = eventRisks(
    events.filter((event) => !isOfOtherServer(event)),
    model,
  );
  const fatal = graphs.flatMap((owner) =>
    fatalConditionsOf(owner)
      .filter(({ onset }) => !isOfOtherServer(onset))
      .map(({ fromMs, toMs }) => ({ owner, fromMs, toMs, leadMs: inFlightMs })),
  );
  // A quorum that is lost to an overload is no more certain than the overload's other symptoms.
  const isOverload = ({ owner }: { owner: IncidentGraph }) => overloadOf(owner) !== undefined;
  return [
    byIncident([...own.onsets, ...own.lasting]),
    fatal.filter((risk) => !isOverload(risk)),
    byIncident(onsets).filter(({ owner }) => hasLostLeader(owner)),
    [...byIncident(onsets), ...graphs.flatMap(electionRisks)].filter((risk) => !isOverload(risk)),
    [...byIncident(symptoms), ...[...fatal, ...byIncident(onsets)].filter(isOverload)],
    byIncident(lasting),
    byIncident(overflows),
  ];
}

/** An election stalls writes until the apiservers have found the new leader, even if its cause is unknown. */
function electionRisks(owner: IncidentGraph) {
  const { root } = owner;
  return is(root, 'raft.leaderLost') ? { owner, fromMs: root.timeMs, toMs: root.timeMs + reactionMs } : [];
}

function hasLostLeader(graph: IncidentGraph): boolean {
  return (
    roleOf(graph.root) !== 'symptom' &&
    overloadOf(graph) === undefined &&
    graph.has('raft.leaderLost', 'raft.transferStarted')
  );
}
