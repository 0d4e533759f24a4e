import type { Availability } from '@kubelab/history/availability';
import { measure } from './availability/measure.js';
import { during, spansIn, type TargetStates, toTimeline } from './availability/states.js';
import { assess } from './inference/assessment.js';
import { groupIntoIncidents } from './inference/grouping.js';
import { buildModel } from './model/cluster-model.js';
import { canOpenIncident } from './model/events.js';
import type { Evidence } from './model/evidence.js';
import { clipped, forever, intervalOf, joined, overlap, type Span } from './model/spans.js';
import { type Report, reportOf } from './report/incident.js';

const marksMax = 20;
const statesMax = 500;

export interface Explained {
  readonly incident: Report;
  /** Identify the incident by its first failures. Late events may add earlier ones, so one is not enough. */
  readonly marks: readonly string[];
}

/** Returns the incidents in the order of their beginnings. Pure. */
export function explain(evidence: Evidence): Explained[] {
  const model = buildModel(evidence);
  return assess(model, measure(model), groupIntoIncidents(model)).map((assessment) => ({
    incident: reportOf(assessment, model),
    marks: [...assessment.graph.links.keys()]
      .filter(canOpenIncident)
      .slice(0, marksMax)
      .map(
        ({ kind, subject, timeMs, arrival }) =>
          `${kind} ${subject} ${evidence.records[arrival]?.timeMs ?? timeMs}`,
      ),
  }));
}

/** Returns what clients got in a period. Nothing is known before `oldestMs`, or about the future. Pure. */
export function availabilityIn(
  evidence: Evidence,
  period: Span,
  oldestMs: number,
): Omit<Availability, 'services'> {
  const model = buildModel(evidence);
  const { api, gateways, services } = measure(model);
  const within = (spans: readonly Span[]) =>
    joined(spans.filter((span) => overlap(span, period))).map(intervalOf);
  const known = { fromMs: Math.min(oldestMs, evidence.nowMs), toMs: evidence.nowMs };
  const unknown = { state: 'not-observed', evidence: [] } as const;
  const expired = { ...unknown, fromMs: 0, toMs: known.fromMs };
  const future = { ...unknown, fromMs: known.toMs, toMs: forever };
  const timelineOf = (states: TargetStates) =>
    toTimeline(
      during({ ...states, spans: [expired, ...clipped(states.spans, known), future] }, period),
      statesMax,
    );
  return {
    api: {
      noWrites: within(model.api.writes),
      noReads: within(model.api.reads),
      unmeasured: within([expired, ...spansIn(api, 'not-observed')]),
    },
    timelines: [api, ...gateways, ...services.flatMap(({ ports }) => ports)].map(timelineOf),
  };
}
