import type { Availability } from '@kubelab/history/availability';
import { violatedInvariants } from '@kubelab/history/invariants';
import type { Logger, StepKind, StepRecord } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { createSerialQueue } from '@kubelab/world/helpers';
import type { Cursor } from '../storage/block.js';
import type { DataFolder } from '../storage/data-folder.js';
import type { SegmentLog } from '../storage/segment-log.js';
import { type IncidentArchive, isOpen } from './archive.js';
import { availabilityIn, type ExplainedIncident } from './explain.js';
import type { Condition } from './model/conditions.js';
import { canOpenIncident } from './model/events.js';
import type { EvidenceRecord } from './model/evidence.js';
import { covers, forever, type Span } from './model/spans.js';
import { detectionMs, settlingMaxMs, timingErrorMs } from './model/tolerances.js';
import type { ApiErrorSource } from './report/api-errors.js';
import { withApiErrors } from './report/incident.js';
import { applyUpdate, isRecomputed } from './updates/apply-update.js';
import { StepStore } from './updates/step-store.js';
import {
  type EvidenceSource,
  effectiveFromMs,
  IncidentTracker,
  isLate,
  type Update,
} from './updates/tracker.js';

/** Incidents that can still change are updated and saved this often, even without a query. */
const saveEveryMs = 10_000;
/** A query waits at most this long for an update, and then gets the previous reports with their age. */
const waitMaxMs = 750;
/** Docker's faults may be minutes old, so more evidence has to be analyzed again. */
const dockerWaitMaxMs = 3_000;
/**
 * After an update, queries trigger no further update for as long as that update took. This is the upper limit
 * of the cooldown.
 */
const cooldownMaxMs = 500;
/** The length of a pause, relative to the work before it. A new connection needs several round trips. */
const pauseShare = 0.2;

/**
 * A step is an event that a component reports. Steps of these kinds do not open an incident directly, but the
 * analysis may infer an incident from them.
 */
const indirectSymptoms: ReadonlySet<StepKind> = new Set([
  'component.stalled',
  'api.stalled',
  'api.served',
  'api.hung',
  'lease.lost',
]);

interface Dependencies
  extends Pick<EvidenceSource, 'loadClusterEvidence'>,
    Pick<ApiErrorSource, 'readCounts'> {
  readonly log: Logger;
  readonly world: World;
  readonly folder: DataFolder;
  readonly steps: SegmentLog;
  readonly archive: IncidentArchive;
  /** Gets the open conditions of all incidents after each update. */
  readonly onUpdated?: (open: readonly Condition[]) => void;
}

/**
 * Stores the trace steps that components report, and schedules the analysis that turns them into archived
 * incidents. The analysis runs before a query, and periodically during incidents.
 */
export class IncidentUpdater {
  readonly #dependencies: Dependencies;
  readonly #store: StepStore;
  readonly #tracker: IncidentTracker;
  /** The earliest time of the evidence that the archive does not reflect yet. */
  #changedSinceMs: number;
  /**
   * Updates continue until this time even without new failures, because timeouts can still change the
   * reports.
   */
  #activeUntilMs = 0;
  /** The time up to which the archive reflects the stored steps. */
  #asOfMs: number;
  #diskFullSinceMs: number | undefined;
  #cooldownUntilMs = 0;
  /** The end of the latest pause, or the start of the current update. */
  #resumedAtMs = 0;
  #timer: Timer | undefined;
  #isClosed = false;
  /** The update that has not started yet. All callers share it. */
  #queuedUpdate: Promise<void> | undefined;
  readonly #serialize = createSerialQueue();

  constructor(dependencies: Dependencies) {
    const { world, steps, folder, archive, loadClusterEvidence } = dependencies;
    this.#dependencies = dependencies;
    this.#store = new StepStore(steps, folder);
    this.#tracker = new IncidentTracker({
      readRecords: (sinceMs) => this.#store.read(sinceMs, { cache: true }),
      loadClusterEvidence,
      pause: () => this.#pause(),
    });
    // The previous process may have exited after storing steps, but before updating the archive.
    this.#changedSinceMs = steps.segments().findLast(({ bytes }) => bytes > 0)?.toMs ?? forever;
    const archivedUntilMs = Math.max(0, ...archive.entries().map(({ summary }) => summary.lastMs));
    this.#asOfMs = Math.min(archivedUntilMs || this.#changedSinceMs, world.clock.nowMs());
    this.#markChanged(this.#changedSinceMs);
  }

  /** Stores steps of a component. Rejects with DiskError. */
  async append(cursor: Cursor, records: readonly StepRecord[], body: Uint8Array): Promise<void> {
    await this.#store.append(cursor, records, body);
    const fromMs = Math.min(...records.map(({ timeMs }) => timeMs));
    if (records.some((record) => canOpenIncident(record) || indirectSymptoms.has(record.kind)))
      this.#markChanged(fromMs);
    else this.onEvidenceStored(fromMs);
  }

  /** Stores a step that the history service observed itself. */
  recordOwnStep(record: EvidenceRecord): Promise<void> {
    this.#markChanged(effectiveFromMs(record));
    return this.#store.appendLocal(record);
  }

  /**
   * Stores new faults from Docker's record, and updates the reports, so that the command that brought them
   * already shows them. In the period `decided`, the record is now known to be complete or lost.
   */
  async recordDockerNews(faults: readonly StepRecord[], decided: Span | undefined): Promise<void> {
    const { steps, folder, archive } = this.#dependencies;
    const sinceMs = Math.max(steps.status().oldestMs ?? 0, folder.createdMs);
    const recentFaults = faults.filter(({ timeMs }) => timeMs >= sinceMs);
    const coveredStartsMs = archive
      .entries()
      .map(({ summary }) => summary.startMs)
      .filter((startMs) => sinceMs <= startMs && decided !== undefined && covers(decided, startMs));
    const changedMs = Math.min(...recentFaults.map(({ timeMs }) => timeMs), ...coveredStartsMs);
    if (changedMs === forever) return;
    await this.#store.appendLocal(...recentFaults);
    this.#markChanged(changedMs);
    await this.#updateWithin(dockerWaitMaxMs);
  }

  /**
   * Call this after storing evidence that starts at `fromMs`. Evidence that arrives late schedules an update,
   * because it may change finished reports.
   */
  onEvidenceStored(fromMs: number): void {
    if (isLate(fromMs, this.#dependencies.world.clock.nowMs())) this.#markChanged(fromMs);
  }

  /**
   * Updates the archive before a query is served. Returns the time up to which the archive reflects the
   * stored steps.
   */
  async refresh(): Promise<number> {
    const { clock } = this.#dependencies.world;
    if (!this.#isActive()) return clock.nowMs();
    if (clock.monotonicMs() < this.#cooldownUntilMs) return this.#asOfMs;
    await this.#updateWithin(waitMaxMs);
    return this.#asOfMs;
  }

  async #updateWithin(limitMs: number): Promise<void> {
    let timer: Timer | undefined;
    const deadline = new Promise<void>((resolve) => {
      timer = this.#dependencies.world.timers.setTimeout(resolve, limitMs);
    });
    await Promise.race([this.#enqueueUpdate(), deadline]).finally(() => timer?.cancel());
  }

  /** Returns the availability of the API and Services in a period, independently of incidents. */
  async availability(period: { readonly sinceMs: number; readonly untilMs: number }): Promise<Availability> {
    const { world, steps, loadClusterEvidence } = this.#dependencies;
    const { retainedEvidence, evidenceFromMs } = this.#tracker.findStartCheckpoint({
      changedSinceMs: Math.min(period.sinceMs, this.#changedSinceMs),
      quietAtMs: this.#findQuietTimeBefore(period.sinceMs),
    });
    const records = retainedEvidence.records.concat(await this.#store.read(evidenceFromMs, { cache: false }));
    const evidence = { ...(await loadClusterEvidence(period)), records, nowMs: world.clock.nowMs() };
    const oldestMs = steps.status().oldestMs ?? period.untilMs;
    const requestedSpan = { fromMs: period.sinceMs, toMs: period.untilMs };
    return { ...availabilityIn(evidence, requestedSpan, oldestMs), services: evidence.services };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#enqueueUpdate();
  }

  #isActive(): boolean {
    return this.#asOfMs <= this.#activeUntilMs;
  }

  #markChanged(changedMs: number): void {
    const nowMs = this.#dependencies.world.clock.nowMs();
    // Nothing has changed since the last update, however long ago that was.
    if (this.#activeUntilMs > 0 && !this.#isActive()) this.#asOfMs = nowMs;
    this.#changedSinceMs = Math.min(this.#changedSinceMs, changedMs);
    this.#activeUntilMs = Math.max(this.#activeUntilMs, nowMs + detectionMs);
    this.#scheduleUpdate();
  }

  #scheduleUpdate(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#dependencies.world.timers.setTimeout(async () => {
      await Promise.all([this.#enqueueUpdate(), this.#serialize(() => this.#save())]);
      this.#timer = undefined;
      if (this.#isActive()) this.#scheduleUpdate();
      else this.#store.clearCache();
    }, saveEveryMs);
  }

  #enqueueUpdate(): Promise<void> {
    this.#queuedUpdate ??= this.#serialize(() => {
      this.#queuedUpdate = undefined;
      return this.#update();
    });
    return this.#queuedUpdate;
  }

  async #update(): Promise<void> {
    const { world, steps, archive, folder, log } = this.#dependencies;
    // Without an argument, this call writes the history service's own steps that are still pending.
    await this.#store.appendLocal();
    const nowMs = world.clock.nowMs();
    const startedAtMs = world.clock.monotonicMs();
    this.#resumedAtMs = startedAtMs;
    // Once the disk accepts records again, recompute the incidents of the disk-full period to remove their
    // warning.
    const fullSinceMs = folder.notStoringSinceMs();
    if (this.#diskFullSinceMs !== undefined && this.#diskFullSinceMs !== fullSinceMs)
      this.#markChanged(this.#diskFullSinceMs);
    this.#diskFullSinceMs = fullSinceMs;
    const changedSinceMs = Math.min(this.#changedSinceMs, nowMs);
    this.#changedSinceMs = forever;
    const oldestMs = steps.status().oldestMs ?? 0;
    this.#tracker.expire(oldestMs);
    const update = await this.#tracker.update({
      changedSinceMs,
      quietAtMs: this.#findQuietTimeBefore(changedSinceMs),
      nowMs,
    });
    for (const { incident } of update.incidents) {
      // Throwing would make the history unreadable for as long as these steps are stored.
      const broken = violatedInvariants(incident);
      if (broken.length > 0)
        log.error(
          { title: incident.title, broken },
          'an incident report is inconsistent; this is a bug in kubelab',
        );
    }
    const hasNewId = await applyUpdate(archive, {
      ...update,
      incidents: await this.#addApiErrors(update, nowMs),
      originMs: Math.max(update.originMs, oldestMs) - 1,
    });
    this.#asOfMs = nowMs;
    if (!this.#isClosed)
      this.#dependencies.onUpdated?.(update.incidents.flatMap(({ openConditions = [] }) => openConditions));
    if (update.incidents.length > 0 || fullSinceMs !== undefined) {
      this.#activeUntilMs = Math.max(this.#activeUntilMs, nowMs);
    }
    const tookMs = world.clock.monotonicMs() - startedAtMs;
    log.debug({ records: update.recordCount, tookMs }, 'updated the incidents');
    // An ID that a client has seen must mean the same incident after a crash.
    if (hasNewId) await this.#save();
    this.#cooldownUntilMs = world.clock.monotonicMs() + Math.min(cooldownMaxMs, tookMs);
  }

  async #pause(): Promise<void> {
    const { clock, timers } = this.#dependencies.world;
    await timers.sleep(Math.floor(pauseShare * (clock.monotonicMs() - this.#resumedAtMs)));
    this.#resumedAtMs = clock.monotonicMs();
  }

  /** The periodic updates add the counts that arrive later. */
  async #addApiErrors(update: Update, nowMs: number): Promise<ExplainedIncident[]> {
    const { archive, readCounts } = this.#dependencies;
    const incidents = [
      ...archive.entries().flatMap((entry) => (isRecomputed(entry, update) ? [] : entry.summary)),
      ...update.incidents.map(({ incident }) => incident),
    ];
    const counted: ExplainedIncident[] = [];
    for (const { incident, ...rest } of update.incidents)
      counted.push({ ...rest, incident: await withApiErrors(incident, { incidents, readCounts, nowMs }) });
    return counted;
  }

  /** Syncs the steps first, so that after a power cut the archive is not newer than its steps. */
  async #save(): Promise<void> {
    const { folder, steps, archive } = this.#dependencies;
    // A sync succeeds even on a full disk, and would wrongly clear the disk problem. Skip it if there is
    // nothing to write.
    if (folder.writeError !== undefined && !archive.hasUnsaved()) return;
    await folder.tryWrite(() => steps.runMaintenance().then(() => archive.save()));
  }

  /** Returns a time at which no incident was in progress, before all incidents that a change may affect. */
  #findQuietTimeBefore(changedMs: number): number {
    let fromMs = changedMs - settlingMaxMs;
    for (const { summary } of this.#dependencies.archive.entries().reverse()) {
      if (isOpen(summary) || summary.lastMs >= fromMs) fromMs = Math.min(fromMs, summary.startMs);
    }
    return fromMs - timingErrorMs;
  }
}
