// The entry point of incident analysis: builds a cluster model from recorded evidence, measures availability,
// groups events into incidents, and writes a report for each.

import type { Availability } from '@kubelab/history/availability';
import { type Measurements, measureAvailability, targetsOf } from './availability/measure.js';
import {
  hasBeenDown,
  notObserved,
  spansWithState,
  type TargetStates,
  toTimeline,
} from './availability/states.js';
import { allSpansOf } from './inference/api-impact.js';
import { type Assessment, type Assessments, assess } from './inference/assessment.js';
import { closingTimeMs, originOf } from './inference/episodes.js';
import type { IncidentGraph, Incidents } from './inference/graph.js';
import { groupIntoIncidents } from './inference/grouping.js';
import { buildModel, type ClusterModel } from './model/cluster-model.js';
import type { Condition } from './model/conditions.js';
import { canOpenIncident } from './model/events.js';
import { datedMsOf, type Evidence } from './model/evidence.js';
import { clipSpans, forever, intervalOf, mergeSpans, overlap, type Span } from './model/spans.js';
import { longestTimeoutMs, settlingMaxMs } from './model/tolerances.js';
import { buildReport, type Report } from './report/incident.js';
import { convertStepRecord } from './stored-forms.js';

const identityKeysMax = 20;
const timelineIntervalsMax = 500;

export interface ExplainedIncident {
  readonly incident: Report;
  /**
   * Marks are the keys of the first failures, which identify the incident across updates. There are several,
   * because an event that arrives late can change which failure is first.
   */
  readonly marks: readonly string[];
  /** Evidence after this time cannot change the report. Infinite until the incident is resolved. */
  readonly finalMs: number;
  readonly openConditions?: readonly Condition[];
}

/** The intermediate and final results of `analyze`. */
export interface Analysis extends Pick<Incidents, 'ownerOf'>, Pick<Assessments, 'unexplained'> {
  readonly model: ClusterModel;
  readonly measurements: Measurements;
  /** Sorted by start time. */
  readonly incidents: readonly (ExplainedIncident & { readonly assessment: Assessment })[];
}

/** Returns the incidents in evidence that any release has recorded, sorted by start time. */
export function explainIncidents({ records, ...evidence }: Evidence): readonly ExplainedIncident[] {
  return analyze({ ...evidence, records: records.map(convertStepRecord) }).incidents;
}

/**
 * Runs the whole analysis. `addOlderMeasurements` adds the measurements of periods that the evidence no
 * longer covers.
 */
export function analyze(
  evidence: Evidence,
  addOlderMeasurements = (measurements: Measurements) => measurements,
): Analysis {
  const model = buildModel(evidence);
  const measurements = addOlderMeasurements(measureAvailability(model));
  const incidentGroups = groupIntoIncidents(model);
  const { assessments, unexplained } = assess(model, measurements, incidentGroups);
  const incidents = assessments.map((assessment) => {
    const { graph } = assessment;
    const isPartial = graph.startMs < (evidence.recordingSinceMs ?? 0) || undefined;
    return {
      assessment,
      incident: { ...buildReport(assessment, model), origin: originOf(graph, model), isPartial },
      marks: identityKeysOf(graph, evidence),
      finalMs: finalMsOf(assessment),
      openConditions: assessment.progress.open,
    };
  });
  return { model, measurements, incidents, unexplained, ownerOf: incidentGroups.ownerOf };
}

function identityKeysOf({ links }: IncidentGraph, { records }: Evidence): string[] {
  // The keys of `links` are the incident's events. An event's `arrival` is the index of its original record.
  return [...links.keys()]
    .filter(canOpenIncident)
    .slice(0, identityKeysMax)
    .map((event) => `${event.kind} ${event.subject} ${datedMsOf(records[event.arrival] ?? event)}`);
}

function finalMsOf({ graph, state, api, services, throttling }: Assessment): number {
  if (state !== 'resolved') return forever;
  const outages = [...allSpansOf(api), ...services.flatMap((service) => service.outages)];
  const isRecoveryConfirmed = services.every(({ isRecoveryObserved }) => isRecoveryObserved);
  return Math.max(
    closingTimeMs(graph),
    (throttling?.toMs ?? 0) + longestTimeoutMs,
    isRecoveryConfirmed ? 0 : graph.lastMs + settlingMaxMs,
    ...outages.map(({ toMs }) => toMs + longestTimeoutMs),
  );
}

/**
 * Returns the availability of the API, gateways and Services in a period. Times before `oldestMs` and in the
 * future are reported as `not-observed`.
 */
export function availabilityIn(
  evidence: Evidence,
  period: Span,
  oldestMs: number,
): Omit<Availability, 'services'> {
  const { model, measurements, unexplained } = analyze(evidence);
  const { api, gateways } = measurements;
  const intervalsInPeriod = (spans: readonly Span[]) =>
    mergeSpans(spans.filter((span) => overlap(span, period))).map(intervalOf);
  const recordedSpan = { fromMs: Math.min(oldestMs, evidence.nowMs), toMs: evidence.nowMs };
  const expiredSpan = { ...notObserved, fromMs: 0, toMs: recordedSpan.fromMs };
  const futureSpan = { ...notObserved, fromMs: recordedSpan.toMs, toMs: forever };
  const timelineOf = (states: TargetStates) => {
    const spans = clipSpans([expiredSpan, ...clipSpans(states.spans, recordedSpan), futureSpan], period);
    return toTimeline({ ...states, spans }, timelineIntervalsMax);
  };
  return {
    api: {
      noWrites: intervalsInPeriod(model.api.writes),
      noReads: intervalsInPeriod(model.api.reads),
      unmeasured: intervalsInPeriod([expiredSpan, ...spansWithState(api, 'not-observed')]),
    },
    timelines: targetsOf({ ...measurements, gateways: gateways.filter(hasBeenDown) }).map(timelineOf),
    unexplained: unexplained
      .map(({ target, spans }) => ({ target, intervals: intervalsInPeriod(spans) }))
      .filter(({ intervals }) => intervals.length > 0),
  };
}
