import { type Analysis, analyze } from '../explain.js';
import type { Evidence } from '../model/evidence.js';
import { membershipsOf } from '../model/membership.js';
import { clipSpans, forever, type Span } from '../model/spans.js';
import { longestTimeoutMs } from '../model/tolerances.js';
import { shortenCrashLoops } from './crash-loops.js';
import { limitPastStates, type PastStates, pastStatesOf, withPastStates } from './past-states.js';
import {
  type EvidenceItem,
  findNeededItems,
  itemsBefore,
  prependRetained,
  type RetainedEvidence,
  selectRetained,
  withoutItems,
} from './retention.js';

/**
 * An immutable summary of the evidence (recorded events and traffic samples) before `evidenceFromMs`, so that
 * updates need not analyze the whole history. For incidents that could still change at `atMs`, the checkpoint
 * plus the later evidence gives the same reports as the full evidence. The exception is long crash loops,
 * which are shortened.
 */
export interface Checkpoint {
  /** The checkpoint does not cover incidents that began before this time. */
  readonly originMs: number;
  readonly atMs: number;
  readonly evidenceFromMs: number;
  readonly retainedEvidence: RetainedEvidence;
  /** Retained items that belong to no tracked incident, but whose removal would have changed a report. */
  readonly pinnedBatches: readonly (readonly EvidenceItem[])[];
  readonly pastStates?: PastStates;
}

/** A larger batch is split if it cannot be removed, because a report usually needs few of its items. */
const pinnedBatchMax = 100;
/** The limit for one move of a checkpoint. The next moves continue with the remaining batches. */
const trialsMax = 32;
/** The analysis of this many records takes long enough to delay queries. */
const slowRecordsMin = 500;

export function emptyCheckpoint(atMs: number): Checkpoint {
  const retainedEvidence = { records: [], services: [] };
  return {
    originMs: atMs,
    atMs,
    evidenceFromMs: atMs - longestTimeoutMs,
    retainedEvidence,
    pinnedBatches: [],
  };
}

/**
 * Runs the incident analysis from a checkpoint. `recentEvidence` is the evidence since `evidenceFromMs`. The
 * result omits the incidents that could no longer change at the time of the checkpoint.
 */
export function analyzeFrom(
  { retainedEvidence, pastStates, atMs }: Checkpoint,
  recentEvidence: Evidence,
): Analysis {
  return analyzeAfter(atMs, prependRetained(retainedEvidence, recentEvidence), pastStates);
}

function analyzeAfter(atMs: number, evidence: Evidence, past: PastStates | undefined): Analysis {
  return trackedAt(atMs, analyze(evidence, past && ((measured) => withPastStates(past, measured))));
}

function trackedAt(atMs: number, analysis: Analysis): Analysis {
  return { ...analysis, incidents: analysis.incidents.filter(({ finalMs }) => finalMs >= atMs) };
}

/**
 * Moves a checkpoint forward to `atMs`. `result` is that of analyzeFrom(). `pause` lets other work run.
 *
 * A report can depend on another incident: a lost quorum needs two failures, one of which may have been
 * repaired long ago. Instead of listing such dependencies, this function tentatively removes old evidence,
 * and pins it if a conclusion changes. Each call also tries again to remove one pinned batch.
 */
export async function advanceCheckpoint(
  previous: Checkpoint,
  result: Analysis,
  atMs: number,
  pause: () => Promise<void>,
): Promise<Checkpoint> {
  const evidenceFromMs = atMs - longestTimeoutMs;
  const analysis = trackedAt(atMs, result);
  const oldestMs =
    Math.min(atMs, ...analysis.incidents.map(({ incident }) => incident.startMs)) - longestTimeoutMs;
  const past = pastStatesOf(analysis.measurements, { fromMs: oldestMs, toMs: atMs });
  const expectedConclusions = serializeConclusions(analysis, atMs);
  const requiredItems = findNeededItems(analysis, evidenceFromMs);
  const pinnedItems = new Set(previous.pinnedBatches.flat());
  let { evidence } = analysis.model;
  const removableItems = new Set(
    itemsBefore(evidence, evidenceFromMs).filter((item) => !requiredItems.has(item)),
  );
  const [retriedBatch = [], ...pinnedBatches] = previous.pinnedBatches.map((batch) =>
    batch.filter((item) => removableItems.has(item)),
  );
  const newBatch = [...removableItems].filter((item) => !pinnedItems.has(item));
  const untriedBatches = [retriedBatch, newBatch].filter(({ length }) => length > 0);
  for (let trial = 0; trial < trialsMax; trial += 1) {
    const batch = untriedBatches.shift();
    if (batch === undefined) break;
    if (evidence.records.length >= slowRecordsMin) await pause();
    const reducedEvidence = withoutItems(evidence, new Set(batch));
    const trialAnalysis = analyzeAfter(atMs, reducedEvidence, past);
    const middle = Math.floor(batch.length / 2);
    if (serializeConclusions(trialAnalysis, atMs) === expectedConclusions) evidence = reducedEvidence;
    else if (batch.length <= pinnedBatchMax) pinnedBatches.push(batch);
    else untriedBatches.push(batch.slice(0, middle), batch.slice(middle));
  }
  evidence = shortenCrashLoops(evidence, analysis, evidenceFromMs, (reduced) =>
    analyzeAfter(atMs, reduced, past),
  );
  const retainedEvidence = selectRetained(evidence, { fromMs: oldestMs, toMs: evidenceFromMs });
  return {
    ...previous,
    atMs,
    evidenceFromMs,
    retainedEvidence,
    pinnedBatches: [...untriedBatches, ...pinnedBatches],
    pastStates: limitPastStates(past),
  };
}

/** Serializes the reports and the cluster state after `atMs`, so that two analyses can be compared. */
function serializeConclusions({ model, measurements, incidents }: Analysis, atMs: number): string {
  const { failures, actions, api, events, evidence } = model;
  const periods: (readonly Span[])[] = [
    failures,
    actions,
    api.writes,
    api.reads,
    api.byServer,
    measurements.api.spans,
    membershipsOf('etcd-raft', events, evidence.components),
  ];
  const laterPeriod = { fromMs: atMs, toMs: forever };
  return JSON.stringify(
    [incidents.map(({ incident }) => incident), periods.map((spans) => clipSpans(spans, laterPeriod))],
    // Ignore `arrival`, the index of a record, because it changes when earlier records are removed.
    (key, value) => (key === 'arrival' ? undefined : value),
  );
}
