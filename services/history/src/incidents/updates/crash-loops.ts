import type { Analysis } from '../explain.js';
import { type Event, is, isAbout } from '../model/events.js';
import type { Evidence, Omission } from '../model/evidence.js';
import { covers } from '../model/spans.js';
import { type EvidenceItem, withoutItems } from './retention.js';

/** A crash loop retains this many events at each end, which is more than its report shows. */
const eventsPerEnd = 300;
/** The minimum number of events to remove at once, because each removal requires an extra analysis. */
const batchMin = 200;

type TrackedIncident = Analysis['incidents'][number];

/**
 * Removes the middle of each long crash loop, which would otherwise slow every update. Does nothing if that
 * would change the identity or state of a loop, or the impact of another incident. Only evidence from before
 * `beforeMs` is removed. Pure.
 */
export function shortenCrashLoops(
  evidence: Evidence,
  { incidents: trackedIncidents, model }: Analysis,
  beforeMs: number,
  analyze: (evidence: Evidence) => Analysis,
): Evidence {
  const currentOmissions = trackedIncidents.map(({ assessment }) => assessment.graph.omission);
  const unchangedEvidence = {
    ...evidence,
    omissions: currentOmissions.flatMap((omission) => omission ?? []),
  };
  const middles = trackedIncidents.map((incident) => removableMiddleOf(incident, model.evidence, beforeMs));
  if (middles.every((middle) => middle === undefined)) return unchangedEvidence;
  const reducedEvidence = withoutItems(evidence, new Set(middles.flatMap((middle) => middle?.items ?? [])));
  const plannedOmissions = middles.flatMap(
    (middle, index) => middle?.omission ?? currentOmissions[index] ?? [],
  );
  const trialIncidents = analyze({ ...reducedEvidence, omissions: plannedOmissions }).incidents;
  if (trialIncidents.length !== trackedIncidents.length) return unchangedEvidence;
  const omissions: Omission[] = [];
  for (const [index, originalIncident] of trackedIncidents.entries()) {
    const trialIncident = trialIncidents[index];
    if (trialIncident === undefined || fingerprintOf(trialIncident) !== fingerprintOf(originalIncident))
      return unchangedEvidence;
    const { omission } = trialIncident.assessment.graph;
    const removedCount = originalIncident.incident.stepCount - trialIncident.incident.stepCount;
    const hidesImpact =
      `${originalIncident.incident.effect.impact}` !== `${trialIncident.incident.effect.impact}`;
    if (omission !== undefined) {
      omissions.push({
        ...omission,
        stepCount: omission.stepCount + removedCount,
        hidesImpact: omission.hidesImpact || hidesImpact,
      });
    } else if (removedCount !== 0 || hidesImpact) return unchangedEvidence;
  }
  return { ...reducedEvidence, omissions };
}

/**
 * Serializes the fields that shortening must not change. `marks[0]` identifies the incident's first failure.
 */
function fingerprintOf({
  marks,
  incident: { title, state, startMs, lastMs, open },
}: TrackedIncident): string {
  return JSON.stringify([marks[0], title, state, startMs, lastMs, open.toSorted()]);
}

const isPartOfLoop = (event: Event): boolean =>
  isAbout(event, 'container', 'endpoint', 'proxy') ||
  is(event, 'pod.ready', 'pod.notReady', 'app.affected', 'app.failing', 'app.recovered');

function removableMiddleOf(
  { assessment: { graph, progress, services } }: TrackedIncident,
  { records }: Evidence,
  beforeMs: number,
): { readonly items: readonly EvidenceItem[]; readonly omission: Omission } | undefined {
  const middleEvents = [...graph.links.keys()]
    .slice(eventsPerEnd, -eventsPerEnd)
    .filter(({ timeMs }) => timeMs < beforeMs);
  const crashes = middleEvents.filter((event) => is(event, 'container.crashed', 'container.unhealthy'));
  // The removed period ends just before a crash, so that the remaining events have their causes.
  const period = { fromMs: middleEvents[0]?.timeMs ?? 0, toMs: (crashes.at(-1)?.timeMs ?? 0) - 1 };
  const removableEvents = new Set(
    middleEvents.filter((event) => isPartOfLoop(event) && covers(period, event.timeMs)),
  );
  for (const { onset } of progress.open) removableEvents.delete(onset);
  for (const { onset, closedBy } of graph.conditions) {
    if (closedBy !== undefined && !removableEvents.has(onset)) removableEvents.delete(closedBy);
  }
  if (removableEvents.size < batchMin) return undefined;
  const samples = services.flatMap(({ failures }) => failures).filter(({ toMs }) => covers(period, toMs));
  const { subject, timeMs } = graph.root;
  return {
    items: [...[...removableEvents].flatMap(({ arrival }) => records[arrival] ?? []), ...samples],
    omission: {
      root: { subject, timeMs },
      stepCount: 0,
      hidesImpact: false,
      ...graph.omission,
      untilMs: period.toMs,
    },
  };
}
