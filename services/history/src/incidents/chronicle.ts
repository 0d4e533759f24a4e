import type { Availability } from '@kubelab/history/availability';
import { brokenInvariants } from '@kubelab/history/invariants';
import type { Logger, StepRecord } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { takingTurns } from '@kubelab/world/helpers';
import { type Cursor, parseLines } from '../storage/block.js';
import type { DataFolder } from '../storage/data-folder.js';
import type { SegmentLog } from '../storage/segment-log.js';
import type { Archive, Entry } from './archive.js';
import { availabilityIn, type Explained, explain } from './explain.js';
import { canOpenIncident } from './model/events.js';
import type { Evidence } from './model/evidence.js';
import { datingMs, timeoutsMs } from './model/tolerances.js';

/** Without a reader, incidents are assembled and saved this long after a new step. */
const saveAfterMs = 10_000;
/** A resolved incident accepts no step that is more than this much later than its last one. */
const quietMs = 900_000;
/** Steps are read from this long before an incident, to find the components that had only just started. */
const leadMs = 60_000;
/** After an assembly, queries trigger no new one for this multiple of its duration. */
const restFactor = 5;
/**
 * The timer of `saveAfterMs` waits at least this multiple of the last assembly's duration, so that an
 * incident that stays open costs little.
 */
const saveFactor = 200;
/** Limit of history-0's own steps that are kept in memory while the disk is full. */
const unsavedMax = 1_000;

/** The figures of an incident that stays ongoing without steps are updated this often. */
const refreshMs = 5_000;

/** These steps begin no incident, but one may be concluded from them. */
const hints: ReadonlySet<string> = new Set(['component.stalled', 'api.stalled', 'api.served', 'lease.lost']);

interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

interface Parts {
  readonly surroundings: (period: Period) => Promise<Omit<Evidence, 'records' | 'nowMs'>>;
  readonly log: Logger;
  readonly world: World;
  readonly folder: DataFolder;
  readonly steps: SegmentLog;
  readonly archive: Archive;
}

/**
 * Keeps the archive in line with the steps. Steps can arrive minutes late, so the recent incidents are
 * assembled anew each time, and only when somebody asks or some time after a step.
 */
export class Chronicle {
  readonly #parts: Parts;
  /** The earliest time of the steps that the archive does not reflect yet. */
  #changedMs: number | undefined;
  readonly #unsaved: StepRecord[] = [];
  #assembledMs = 0;
  #restUntilMs = 0;
  #tookMs = 0;
  #timer: Timer | undefined;
  readonly #inTurn = takingTurns();

  constructor(parts: Parts) {
    this.#parts = parts;
    // The previous process may have exited after storing steps, but before updating the archive.
    this.#changedMs = parts.steps.segments().at(-1)?.toMs;
  }

  /** Stores steps of a component. Rejects with DiskError. */
  async append(cursor: Cursor | undefined, records: readonly StepRecord[], body: Uint8Array): Promise<void> {
    const times = records.map(({ timeMs }) => timeMs);
    const [fromMs, toMs] = [Math.min(...times), Math.max(...times)];
    await this.#parts.steps.append({ fromMs, toMs, cursor }, body);
    const matters =
      this.#changedMs !== undefined ||
      records.some((record) => canOpenIncident(record) || hints.has(record.kind)) ||
      this.#active(fromMs).length > 0;
    if (matters) this.#changed(fromMs);
  }

  /** Stores an observation of history-0 itself. */
  async record(record: StepRecord): Promise<void> {
    if (this.#unsaved.length < unsavedMax) this.#unsaved.push(record);
    this.#changed(record.timeMs);
    await this.#inTurn(() => this.#saveOwn());
  }

  /** Called before each answer. With very many steps, answers may be a few seconds behind. */
  async update(): Promise<void> {
    if (this.#parts.world.clock.monotonicMs() >= this.#restUntilMs)
      await this.#inTurn(() => this.#assemble());
  }

  /** Returns what clients got in a period, whether or not it belongs to an incident. */
  async availability(period: Period): Promise<Availability> {
    const evidence = await this.#evidence(this.#beginning(period.sinceMs), period);
    const oldestMs = this.#parts.steps.status().oldestMs ?? period.untilMs;
    const asked = { fromMs: period.sinceMs, toMs: period.untilMs };
    return { ...availabilityIn(evidence, asked, oldestMs), services: evidence.services };
  }

  async close(): Promise<void> {
    await this.#inTurn(() => this.#assemble());
    this.#timer?.cancel();
  }

  #changed(timeMs: number): void {
    const { world, folder, steps, archive } = this.#parts;
    this.#changedMs = Math.min(this.#changedMs ?? timeMs, timeMs);
    this.#timer ??= world.timers.setTimeout(
      () => {
        this.#timer = undefined;
        void this.#inTurn(async () => {
          await this.#assemble();
          // Sync the steps first, so that after a power cut the archive is not newer than the steps it is
          // built from.
          await folder.attempt(() => steps.tidy().then(() => archive.save()));
        });
      },
      Math.max(saveAfterMs, saveFactor * this.#tookMs),
    );
  }

  async #saveOwn(): Promise<void> {
    const records = [...this.#unsaved];
    if (records.length === 0) return;
    const body = Buffer.from(records.map((record) => `${JSON.stringify(record)}\n`).join(''));
    if (await this.#parts.folder.attempt(() => this.append(undefined, records, body)))
      this.#unsaved.splice(0, records.length);
  }

  /** Returns the incidents that may get steps from this time on. */
  #active(timeMs: number): Entry[] {
    return this.#parts.archive
      .entries()
      .filter(({ summary }) => isOpen(summary) || summary.lastMs > timeMs - quietMs);
  }

  async #assemble(): Promise<void> {
    const { world, steps, archive, log } = this.#parts;
    const nowMs = world.clock.nowMs();
    await this.#saveOwn();
    const awaitsSuccess = ({ effect, lastMs }: Entry['summary']) =>
      lastMs + quietMs > nowMs &&
      effect?.services.some(({ isRecoveryObserved }) => isRecoveryObserved === false);
    // An incident also changes with the counts of connections, and because nothing happens for a while.
    const isWaiting = ({ summary }: Entry) =>
      (summary.state === 'ongoing' && summary.lastMs + timeoutsMs > this.#assembledMs) ||
      summary.lastMs + refreshMs > this.#assembledMs ||
      ((isOpen(summary) || awaitsSuccess(summary)) &&
        nowMs - this.#assembledMs > Math.max(refreshMs, saveFactor * this.#tookMs));
    const changedMs = this.#changedMs ?? (archive.entries().some(isWaiting) ? nowMs : undefined);
    if (changedMs === undefined) return;
    this.#changedMs = undefined;
    this.#assembledMs = nowMs;
    const fromMs = this.#beginning(changedMs);
    const evidence = await this.#evidence(fromMs, { sinceMs: fromMs - leadMs, untilMs: nowMs });
    const startedMs = world.clock.monotonicMs();
    const explained = explain(evidence);
    // Once the disk accepts records again, the incidents lose their warning.
    this.#changedMs ??= evidence.notStoringSinceMs;
    for (const { incident } of explained) {
      // Throwing would make the history unreadable for as long as these steps are stored.
      const broken = brokenInvariants(incident);
      if (broken.length > 0) log.error({ title: incident.title, broken }, 'an incident is inconsistent');
    }
    this.#tookMs = world.clock.monotonicMs() - startedMs;
    this.#restUntilMs = world.clock.monotonicMs() + restFactor * this.#tookMs;
    // Leave older incidents alone: their first steps have expired, so they cannot be assembled again.
    await this.#replaceIncidents(explained, Math.max(fromMs, steps.status().oldestMs ?? 0) - 1);
  }

  async #evidence(fromMs: number, period: Period): Promise<Evidence> {
    const { world, folder, surroundings } = this.#parts;
    const nowMs = world.clock.nowMs();
    const records: StepRecord[] = [];
    for await (const { body } of this.#parts.steps.blocks({ sinceMs: fromMs - leadMs }))
      records.push(...parseLines<StepRecord>(body));
    records.push(...this.#unsaved);
    return { ...(await surroundings(period)), records, notStoringSinceMs: folder.notStoringSinceMs(), nowMs };
  }

  /** Replaces the incidents that began after `fromMs`. */
  async #replaceIncidents(explained: readonly Explained[], fromMs: number): Promise<void> {
    const { archive, folder } = this.#parts;
    const known = archive.entries();
    const byMark = new Map(known.flatMap((entry) => entry.marks.map((mark) => [mark, entry] as const)));
    const outdated = new Set(known.filter(({ summary }) => summary.startMs >= fromMs));
    const claim = (candidates: readonly Entry[]) =>
      candidates.find((candidate) => outdated.delete(candidate));
    const recent = explained
      .filter(({ incident }) => incident.startMs >= fromMs)
      .map(({ incident, marks }) => ({
        incident,
        marks,
        same: claim(marks.flatMap((mark) => byMark.get(mark) ?? [])),
      }));
    for (const { incident, marks, same } of recent) {
      const isRedated = ({ summary }: Entry) =>
        Math.abs(summary.startMs - incident.startMs) < datingMs &&
        summary.subjects.some((subject) => incident.subjects.includes(subject));
      const entry = same ?? claim([...outdated].filter(isRedated));
      if (entry !== undefined && isFinal(entry)) continue;
      // An earlier version stored this incident, and measured nothing.
      const effect = entry !== undefined && entry.summary.effect === undefined ? undefined : incident.effect;
      archive.put({ id: entry?.summary.id ?? archive.nextId(), ...incident, effect }, marks);
    }
    for (const { summary, marks } of known) {
      const lost = summary.startMs < fromMs && isOpen(summary) ? await archive.read(summary.id) : undefined;
      if (lost !== undefined) archive.put({ ...lost, state: 'unknown' }, marks);
    }
    // Later steps have shown that these incidents are part of another incident, or of the cluster's stop.
    for (const entry of outdated) {
      if (!isFinal(entry)) await folder.attempt(() => archive.remove(entry.summary.id));
    }
  }

  /** Returns a time before the change at which no incident is in progress. */
  #beginning(changedMs: number): number {
    let fromMs = Math.min(
      changedMs - quietMs,
      ...this.#active(changedMs).map(({ summary }) => summary.startMs),
    );
    for (const { summary } of this.#parts.archive.entries().reverse())
      if (summary.lastMs >= fromMs) fromMs = Math.min(fromMs, summary.startMs);
    return fromMs - datingMs;
  }
}

export function isOpen({ state }: Entry['summary']): boolean {
  return state === 'ongoing' || state === 'recovered';
}

/** An incident that an earlier version has resolved stays as it was stored. */
function isFinal({ summary }: Entry): boolean {
  return summary.effect?.timelines === undefined && summary.state === 'resolved';
}
