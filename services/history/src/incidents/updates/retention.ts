import type { ConnectionCount } from '@kubelab/history/availability';
import { pointsIn } from '../availability/readiness.js';
import type { Analysis } from '../explain.js';
import { allSpansOf } from '../inference/api-impact.js';
import { isAbout, roleOf } from '../model/events.js';
import type { Evidence, EvidenceRecord } from '../model/evidence.js';
import { Multimap } from '../model/multimap.js';
import { covers, forever, mergeSpans, overlap, type Span, widenSpan } from '../model/spans.js';
import { recurrenceMs, sampleGapMs, simultaneousMs } from '../model/tolerances.js';

/*
 * Incident analysis resumes from a checkpoint instead of rereading the whole history. This file selects the
 * old records and samples that a checkpoint must retain.
 */

/**
 * The maximum numbers of retained samples in total, and of endpoint changes per Service. The oldest are
 * dropped.
 */
const samplesMax = 40_000;
const endpointChangesMax = 500;

export type RetainedEvidence = Pick<Evidence, 'records' | 'services' | 'apiConnections' | 'omissions'>;
export type EvidenceItem = EvidenceRecord | ConnectionCount;

const timeOf = (item: EvidenceItem): number => ('kind' in item ? item.timeMs : item.toMs);

function samplesIn({ services, apiConnections = [] }: RetainedEvidence): ConnectionCount[] {
  return apiConnections.concat(
    services.flatMap(({ connections, observations = [] }) => connections.concat(observations)),
  );
}

export function itemsBefore(evidence: RetainedEvidence, timeMs: number): EvidenceItem[] {
  return [...evidence.records, ...samplesIn(evidence)].filter((item) => timeOf(item) < timeMs);
}

function filterEvidence(
  { records, services, apiConnections = [] }: RetainedEvidence,
  isWanted: (item: EvidenceItem) => boolean,
): RetainedEvidence {
  return {
    records: records.filter(isWanted),
    apiConnections: apiConnections.filter(isWanted),
    services: services.map((service) => ({
      ...service,
      connections: service.connections.filter(isWanted),
      observations: service.observations?.filter(isWanted),
    })),
  };
}

export function withoutItems(evidence: Evidence, items: ReadonlySet<EvidenceItem>): Evidence {
  return { ...evidence, ...filterEvidence(evidence, (item) => !items.has(item)) };
}

/** Returns the items before the end of the period, and the endpoints that Services had during it. */
export function selectRetained(evidence: Evidence, period: Span): RetainedEvidence {
  const samples = samplesIn(evidence).sort((a, b) => a.toMs - b.toMs);
  const excessSamples = new Set<EvidenceItem>(samples.slice(0, -samplesMax));
  const oldEvidence = filterEvidence(
    evidence,
    (item) => timeOf(item) < period.toMs && !excessSamples.has(item),
  );
  const services = oldEvidence.services
    .map((service) => ({
      ...service,
      endpoints: pointsIn(service.endpoints, period).slice(-endpointChangesMax),
      backends: pointsIn(service.backends ?? [], period).slice(-endpointChangesMax),
    }))
    .filter(({ endpoints }) => endpoints.some(({ isDeleted }) => !isDeleted));
  return { ...oldEvidence, services, omissions: evidence.omissions };
}

export function prependRetained(retained: RetainedEvidence, recent: Evidence): Evidence {
  const services = new Map(recent.services.map((service) => [service.service, service]));
  for (const old of retained.services) {
    const current = services.get(old.service);
    services.set(old.service, {
      service: old.service,
      endpoints: mergePoints(old.endpoints, current?.endpoints),
      backends: mergePoints(old.backends, current?.backends),
      connections: mergeCounts(old.connections, current?.connections),
      observations: mergeCounts(old.observations, current?.observations),
    });
  }
  return {
    ...recent,
    omissions: retained.omissions,
    records: retained.records.concat(recent.records),
    apiConnections: mergeCounts(retained.apiConnections, recent.apiConnections),
    services: [...services.values()],
  };
}

function mergeCounts(earlier: readonly ConnectionCount[] = [], later: readonly ConnectionCount[] = []) {
  return earlier.concat(later).sort((a, b) => a.fromMs - b.fromMs);
}

function mergePoints<Point extends { timeMs: number }>(
  earlier: readonly Point[] = [],
  later: readonly Point[] = [],
) {
  return earlier.filter(({ timeMs }) => timeMs < (later[0]?.timeMs ?? forever)).concat(later);
}

/** Returns the items that the incidents consist of, and those that later events may refer to. */
export function findNeededItems(analysis: Analysis, beforeMs: number): Set<EvidenceItem> {
  const { records, apiConnections = [] } = analysis.model.evidence;
  const apiOutages = mergeSpans(
    analysis.incidents
      .flatMap(({ assessment }) => allSpansOf(assessment.api))
      .map((span) => widenSpan(span, simultaneousMs)),
  );
  return new Set<EvidenceItem>([
    ...findNeededRecords(analysis, beforeMs),
    ...records.filter(
      (record) => isAbout(record, 'api') && apiOutages.some((span) => covers(span, record.timeMs)),
    ),
    ...apiConnections.filter((sample) => apiOutages.some((span) => overlap(span, sample))),
    ...findNeededSamples(analysis, beforeMs),
  ]);
}

function findNeededRecords({ model, ownerOf, incidents }: Analysis, beforeMs: number): EvidenceRecord[] {
  const { records } = model.evidence;
  const trackedEvents = new Set(incidents.flatMap(({ assessment }) => [...assessment.graph.links.keys()]));
  const eventsOutsideIncidents = model.events.filter((event) => ownerOf(event) === undefined);
  // A cause reference resolves to the latest event of its kind and subject. Retain that event, or the
  // reference would wrongly match an older event in a tracked incident.
  const latestEvents = new Map(
    eventsOutsideIncidents.map((event) => [`${event.kind} ${event.subject}`, event]),
  );
  const successors = [...trackedEvents].flatMap((event) =>
    roleOf(event) === 'reaction' ? (latestEvents.get(`${event.kind} ${event.subject}`) ?? []) : [],
  );
  const jobAttempts = eventsOutsideIncidents.filter(
    ({ isJobAttempt, timeMs }) => isJobAttempt && timeMs > beforeMs - recurrenceMs,
  );
  // Retain all records of a tracked failure, because the model merges them into one event.
  const failures = Multimap.of(model.failures, ({ onset }) =>
    trackedEvents.has(onset) ? [onset.subject] : [],
  );
  const failureRecords = records.filter(
    (record) =>
      isAbout(record, 'component', 'docker') &&
      failures.list(record.subject).some((failure) => covers(failure, record.timeMs)),
  );
  return [...trackedEvents, ...successors, ...jobAttempts]
    .flatMap(({ arrival }) => records[arrival] ?? [])
    .concat(failureRecords);
}

function findNeededSamples({ measurements, incidents }: Analysis, beforeMs: number): ConnectionCount[] {
  const impacts = Multimap.of(
    incidents.flatMap(({ assessment }) => assessment.services),
    ({ measured }) => [measured.service],
  );
  return measurements.services.flatMap(({ service, samples }) => {
    const serviceImpacts = impacts.list(service);
    const outages = mergeSpans(
      serviceImpacts.flatMap((impact) => impact.outages.map((span) => widenSpan(span, sampleGapMs))),
    );
    const successes = samples.filter(({ failed, toMs }) => failed === 0 && toMs < beforeMs);
    // The latest success of each port shows that earlier outages are over.
    const latestSuccesses = new Map(successes.map((sample) => [`${sample.port} ${sample.method}`, sample]));
    return [
      ...serviceImpacts.flatMap(({ failures }) => failures),
      ...successes.filter((sample) => outages.some((span) => overlap(span, sample))),
      ...latestSuccesses.values(),
      // Retain one success per incident, because its report says whether the Service had any traffic.
      ...incidents.flatMap(({ incident }) => successes.find(({ toMs }) => toMs > incident.startMs) ?? []),
    ];
  });
}
