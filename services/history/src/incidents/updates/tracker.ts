import type { ExplainedIncident } from '../explain.js';
import type { Evidence, EvidenceRecord } from '../model/evidence.js';
import { forever } from '../model/spans.js';
import { detectionMs } from '../model/tolerances.js';
import { advanceCheckpoint, analyzeFrom, type Checkpoint, emptyCheckpoint } from './checkpoint.js';

/**
 * A checkpoint summarizes old evidence, so that incident analysis can resume from it. It stays this far
 * behind the present, so that most delayed records do not invalidate it.
 */
const checkpointLagMs = 30_000;
const checkpointEveryMs = 15_000;
/**
 * A backlog is processed in slices of about `records` records. Each slice covers a period between `minMs` and
 * `maxMs`.
 */
const sliceLimits = { records: 500, minMs: 60_000, maxMs: 1_800_000 };

export interface EvidenceSource {
  /** Returns the records since a time, in the order of their arrival. */
  readRecords(sinceMs: number): Promise<readonly EvidenceRecord[]>;
  /** Returns the evidence other than those records: Service traffic, components and gaps. */
  loadClusterEvidence(period: {
    readonly sinceMs: number;
    readonly untilMs: number;
  }): Promise<Omit<Evidence, 'records' | 'nowMs'>>;
  /** Lets other work run between two analyses. */
  pause(): Promise<void>;
}

/**
 * All incidents that began since `originMs` and could still change at `atMs`. Incidents that are not listed
 * are unchanged.
 */
export interface Update extends Pick<Checkpoint, 'originMs' | 'atMs'> {
  readonly incidents: readonly ExplainedIncident[];
  /** The number of records that were analyzed. */
  readonly recordCount: number;
}

interface Change {
  /** The earliest time of the new evidence. */
  readonly changedSinceMs: number;
  /** An earlier time at which no incident was in progress. No older checkpoint is needed. */
  readonly quietAtMs: number;
}

/** Whether evidence with this time may be too old for the latest checkpoint. */
export function isLate(timeMs: number, nowMs: number): boolean {
  return timeMs < nowMs - checkpointLagMs + detectionMs;
}

/** The earliest time that a record may describe. An observation can date a failure by the lost connection. */
export function effectiveFromMs(record: EvidenceRecord): number {
  if (record.kind === 'history.resumed') return record.earliestMs ?? record.timeMs;
  const loss = record.kind === 'component.observed' ? record.loss : undefined;
  return Math.min(loss?.earliestMs ?? forever, record.timeMs);
}

/**
 * Recomputes incidents incrementally, starting from the latest valid checkpoint of the analysis. Calls of
 * update() must not overlap.
 */
export class IncidentTracker {
  readonly #source: EvidenceSource;
  /** Oldest first. Checkpoints are spaced exponentially: each is about twice as old as the next. */
  #checkpoints: readonly Checkpoint[] = [];

  constructor(source: EvidenceSource) {
    this.#source = source;
  }

  /** Returns the latest checkpoint that the change cannot affect. */
  findStartCheckpoint({ changedSinceMs, quietAtMs }: Change): Checkpoint {
    const latest = this.#checkpoints.findLast(({ atMs }) => atMs + detectionMs <= changedSinceMs);
    return latest !== undefined && latest.atMs >= quietAtMs ? latest : emptyCheckpoint(quietAtMs);
  }

  /** Discards the checkpoints that retain expired records, so that the disk limit also bounds the memory. */
  expire(oldestMs: number): void {
    this.#checkpoints = this.#checkpoints.filter(({ retainedEvidence }) =>
      retainedEvidence.records.every(({ timeMs }) => timeMs >= oldestMs),
    );
  }

  async update({ nowMs, ...change }: Change & { readonly nowMs: number }): Promise<Update> {
    const startCheckpoint = this.findStartCheckpoint(change);
    this.#checkpoints = this.#checkpoints.slice(0, this.#checkpoints.indexOf(startCheckpoint) + 1);
    const incidents: ExplainedIncident[] = [];
    let records = await this.#source.readRecords(startCheckpoint.evidenceFromMs);
    const recordTimes = records.map(({ timeMs }) => timeMs).sort((a, b) => a - b);
    let recordCount = 0;
    for (let checkpoint = startCheckpoint; ; await this.#source.pause()) {
      const sinceMs = checkpoint.evidenceFromMs;
      const untilMs = Math.min(nowMs, sliceEndMs(recordTimes, checkpoint.atMs + checkpointLagMs));
      const isLastSlice = untilMs === nowMs;
      records = records.filter(({ timeMs }) => timeMs >= sinceMs);
      const recentEvidence = {
        ...(await this.#source.loadClusterEvidence({ sinceMs, untilMs })),
        records,
        nowMs,
      };
      const analysis = analyzeFrom(
        checkpoint,
        isLastSlice ? recentEvidence : evidenceAsOf(untilMs, recentEvidence),
      );
      recordCount += analysis.model.evidence.records.length;
      const atMs = untilMs - checkpointLagMs;
      for (const { assessment: _assessment, ...explained } of analysis.incidents) {
        if (isLastSlice || explained.finalMs < atMs) incidents.push(explained);
      }
      if (atMs >= checkpoint.atMs + checkpointEveryMs) {
        checkpoint = await advanceCheckpoint(checkpoint, analysis, atMs, () => this.#source.pause());
        this.#checkpoints = pruneCheckpoints([...this.#checkpoints, checkpoint], nowMs);
      }
      if (!isLastSlice) continue;
      incidents.sort((a, b) => a.incident.startMs - b.incident.startMs);
      return { originMs: startCheckpoint.originMs, atMs: startCheckpoint.atMs, incidents, recordCount };
    }
  }
}

function sliceEndMs(recordTimes: readonly number[], fromMs: number): number {
  const fullAtMs =
    recordTimes[recordTimes.findLastIndex((timeMs) => timeMs < fromMs) + sliceLimits.records] ?? forever;
  return Math.min(fromMs + sliceLimits.maxMs, Math.max(fromMs + sliceLimits.minMs, fullAtMs));
}

/** Returns the evidence about the period up to an earlier time. */
function evidenceAsOf(nowMs: number, evidence: Evidence): Evidence {
  const components = new Set(evidence.components);
  for (const { kind, instance } of evidence.records.filter(({ timeMs }) => timeMs > nowMs).reverse()) {
    if (kind === 'component.added') components.delete(instance);
    if (kind === 'component.removed') components.add(instance);
  }
  const records = evidence.records.filter((record) => effectiveFromMs(record) <= nowMs);
  return { ...evidence, records, components: [...components], nowMs };
}

function pruneCheckpoints(checkpoints: readonly Checkpoint[], nowMs: number): Checkpoint[] {
  const ageBuckets = checkpoints.map(({ atMs }) => Math.floor(Math.log2(nowMs - atMs)));
  return checkpoints.filter(
    (_, index) => index === ageBuckets.length - 1 || ageBuckets[index] !== ageBuckets[index - 1],
  );
}
