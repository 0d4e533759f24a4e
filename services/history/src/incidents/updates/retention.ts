import type { ConnectionCount, ServiceAvailability } from '@kubelab/history/availability';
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

export function prependRetained(retainedEvidence: RetainedEvidence, recentEvidence: Evidence): Evidence {
  const services = new Map(recentEvidence.services.map((service) => [service.service, service]));
  for (const oldService of retainedEvidence.services) {
    const current = services.get(oldService.service);
    services.set(oldService.service, current === undefined ? oldService : mergeService(oldService, current));
  }
  return {
    ...recentEvidence,
    omissions: retainedEvidence.omissions,
    records: retainedEvidence.records.concat(recentEvidence.records),
    apiConnections: mergeConnectionCounts(retainedEvidence.apiConnections, recentEvidence.apiConnections),
    services: [...services.values()],
  };
}

function mergeConnectionCounts(
  oldSamples: readonly ConnectionCount[] = [],
  recentSamples: readonly ConnectionCount[] = [],
): ConnectionCount[] {
  return oldSamples.concat(recentSamples).sort((a, b) => a.fromMs - b.fromMs);
}

function mergeService(
  oldService: ServiceAvailability,
  recentService: ServiceAvailability,
): ServiceAvailability {
  const mergePoints = <Point extends { readonly timeMs: number }>(
    earlier: readonly Point[] = [],
    later: readonly Point[] = [],
  ): Point[] => earlier.filter(({ timeMs }) => timeMs < (later[0]?.timeMs ?? forever)).concat(later);
  return {
    ...recentService,
    endpoints: mergePoints(oldService.endpoints, recentService.endpoints),
    backends: mergePoints(oldService.backends, recentService.backends),
    connections: mergeConnectionCounts(oldService.connections, recentService.connections),
    observations: mergeConnectionCounts(oldService.observations, recentService.observations),
  };
}

/** Returns the items that the tracked incidents consist of, and those that later events may refer to. */
export function findNeededItems(
  analysis: Analysis,
  trackedIncidents: Analysis['incidents'],
  beforeMs: number,
): Set<EvidenceItem> {
  const { records, apiConnections = [] } = analysis.model.evidence;
  const apiOutages = mergeSpans(
    trackedIncidents
      .flatMap(({ assessment }) => allSpansOf(assessment.api))
      .map((span) => widenSpan(span, simultaneousMs)),
  );
  return new Set<EvidenceItem>([
    ...findNeededRecords(analysis, trackedIncidents, beforeMs),
    ...records.filter(
      (record) => isAbout(record, 'api') && apiOutages.some((span) => covers(span, record.timeMs)),
    ),
    ...apiConnections.filter((sample) => apiOutages.some((span) => overlap(span, sample))),
    ...findNeededSamples(analysis, trackedIncidents, beforeMs),
  ]);
}

function findNeededRecords(
  { model, ownerOf }: Analysis,
  trackedIncidents: Analysis['incidents'],
  beforeMs: number,
): EvidenceRecord[] {
  const { records } = model.evidence;
  const trackedEvents = new Set(
    trackedIncidents.flatMap(({ assessment }) => [...assessment.graph.links.keys()]),
  );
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

function findNeededSamples(
  { measurements }: Analysis,
  trackedIncidents: Analysis['incidents'],
  beforeMs: number,
): ConnectionCount[] {
  const impacts = Multimap.of(
    trackedIncidents.flatMap(({ assessment }) => assessment.services),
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
      ...trackedIncidents.flatMap(
        ({ incident }) => successes.find(({ toMs }) => toMs > incident.startMs) ?? [],
      ),
    ];
  });
}
