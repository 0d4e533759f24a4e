import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import type { World } from '@kubelab/world';
import { type BlockHead, decodeBlocks, encodeBlock } from '../storage/block.js';
import type { Part } from '../storage/data-folder.js';
import type { LogLimits } from '../storage/segment-log.js';
import { convertHead, convertStep, type StoredHead, type StoredStep } from './stored-forms.js';

/** The oldest incidents are removed beyond this number, because their summaries stay in memory. */
const incidentsMax = 1_000;
/**
 * A marker file that persists `#evictedUntilMs`, so that evicted incidents still count as expired after a
 * restart.
 */
const evictedFile = 'evicted';

export type StoredIncident = Omit<Incident, 'gaps'>;

export interface ArchiveEntry {
  readonly summary: IncidentSummary;
  /**
   * Marks are keys that identify the incident's first failures, so that the incident keeps its ID when it is
   * rebuilt with more events.
   */
  readonly marks: readonly string[];
  /** The ID of the incident into which this incident was merged. */
  readonly mergedInto?: number | undefined;
  /** Events after this time cannot change the incident. This field is not written to disk. */
  readonly finalMs?: number | undefined;
  /** The stored steps lack evidence that the analysis needs, so no update may replace the report. */
  readonly isSealed?: boolean | undefined;
}

/** An incident is withdrawn if a later analysis no longer reports it as a separate incident. */
export const isNotWithdrawn = ({ summary }: ArchiveEntry): boolean => summary.isWithdrawn !== true;

export const isOpen = ({ state }: IncidentSummary): boolean => state === 'ongoing' || state === 'recovered';

/**
 * Stores each incident in its own file, `ID.incident`. Incidents are retained longer than the steps (events
 * that components report) from which they were assembled.
 */
export class IncidentArchive implements Part {
  readonly #world: World;
  readonly #directory: string;
  readonly #limits: LogLimits;
  /** `unsaved` is an incident that has changed since its file was written. */
  readonly #entries = new Map<
    number,
    ArchiveEntry & { bytes: number; unsaved?: StoredIncident | undefined }
  >();
  #lastId = 0;
  /** The end of the latest resolved incident that was removed because of the size or count limit. */
  #evictedUntilMs = 0;

  private constructor(world: World, directory: string, limits: LogLimits) {
    this.#world = world;
    this.#directory = directory;
    this.#limits = limits;
  }

  static async open(world: World, directory: string, limits: LogLimits): Promise<IncidentArchive> {
    const archive = new IncidentArchive(world, directory, limits);
    await world.disk.makeDirectory(directory, { private: true });
    const unreadableIds: number[] = [];
    for (const name of await world.disk.list(directory)) {
      if (name === evictedFile) {
        const [block] = decodeBlocks(await world.disk.readFile(`${directory}/${name}`));
        archive.#evictedUntilMs = block?.head.toMs ?? 0;
      }
      if (!/^\d+\.incident$/.test(name)) continue;
      const data = await world.disk.readFile(`${directory}/${name}`);
      const [block] = decodeBlocks<BlockHead & StoredHead & Pick<ArchiveEntry, 'mergedInto'>>(data);
      archive.#lastId = Math.max(archive.#lastId, Number.parseInt(name, 10));
      if (block === undefined) {
        unreadableIds.push(Number.parseInt(name, 10));
        continue;
      }
      const entry = { ...convertHead(block.head), mergedInto: block.head.mergedInto, bytes: data.length };
      archive.#entries.set(entry.summary.id, entry);
    }
    for (const id of unreadableIds) if (id < archive.#lastId) await archive.#remove(id);
    return archive;
  }

  /** Returns the incidents that were not withdrawn, oldest first. */
  entries(): ArchiveEntry[] {
    return this.allEntries().filter(isNotWithdrawn);
  }

  /** Returns the ID of the stored incident into which `id` was finally merged, or `id` itself. */
  resolveMergedId(id: number): number {
    const visitedIds = new Set([id]);
    for (const currentId of visitedIds) {
      const nextId = this.#entries.get(currentId)?.mergedInto;
      if (nextId === undefined || !this.#entries.has(nextId)) return currentId;
      visitedIds.add(nextId);
    }
    return id;
  }

  hasUnsaved(): boolean {
    return [...this.#entries.values()].some(({ unsaved }) => unsaved !== undefined);
  }

  /** Includes the incidents that were merged or withdrawn. */
  allEntries(): ArchiveEntry[] {
    return [...this.#entries.values()].sort((a, b) => a.summary.startMs - b.summary.startMs);
  }

  /** Whether an incident is over, and too old to be stored. */
  hasExpired({ state, lastMs }: Pick<IncidentSummary, 'state' | 'lastMs'>): boolean {
    const cutoffMs = this.#world.clock.nowMs() - this.#limits.ageMaxMs;
    return state === 'resolved' && (lastMs < cutoffMs || lastMs <= this.#evictedUntilMs);
  }

  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  async read(id: number): Promise<StoredIncident | undefined> {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.unsaved !== undefined) return entry?.unsaved;
    const [block] = decodeBlocks(await this.#world.disk.readFile(this.#pathOf(id)));
    if (block === undefined) return undefined;
    const { steps, omitted }: { steps: StoredStep[]; omitted: number } = JSON.parse(block.body.toString());
    return { ...entry.summary, steps: steps.map(convertStep), omitted };
  }

  /** Adds or replaces an incident in memory. The file is written by save(). */
  put(incident: StoredIncident, identity: Omit<ArchiveEntry, 'summary'>): void {
    const { steps: _steps, omitted: _omitted, ...summary } = incident;
    const existingEntry = this.#entries.get(incident.id);
    const isUnchanged =
      JSON.stringify([existingEntry?.summary, existingEntry?.marks]) ===
      JSON.stringify([summary, identity.marks]);
    const unsaved = isUnchanged ? existingEntry?.unsaved : incident;
    this.#entries.set(incident.id, { summary, bytes: existingEntry?.bytes ?? 0, unsaved, ...identity });
  }

  /** Rejects with DiskError. */
  async #remove(id: number): Promise<void> {
    this.#entries.delete(id);
    // Leave an empty file, so that the highest id is not reused.
    if (id === this.#lastId) await this.#world.disk.writeFileAtomic(this.#pathOf(id), '');
    else await this.#world.disk.remove(this.#pathOf(id));
  }

  /**
   * Writes the changed incidents to disk. After a DiskError, they remain readable from memory, and the next
   * call retries.
   */
  async save(): Promise<void> {
    for (const entry of this.#entries.values()) {
      const { summary, marks, mergedInto, unsaved } = entry;
      if (unsaved === undefined) continue;
      const head = { fromMs: summary.startMs, toMs: summary.lastMs, summary, marks, mergedInto };
      const body = Buffer.from(JSON.stringify({ steps: unsaved.steps, omitted: unsaved.omitted }));
      const data = Buffer.concat(encodeBlock(head, body));
      await this.#world.disk.writeFileAtomic(this.#pathOf(summary.id), data);
      Object.assign(entry, { bytes: data.length, unsaved: undefined });
    }
  }

  status(): ReturnType<Part['status']> {
    const bytes = [...this.#entries.values()].reduce((sum, entry) => sum + entry.bytes, 0);
    return { bytes, bytesMax: this.#limits.bytesMax, oldestMs: this.entries()[0]?.summary.startMs };
  }

  async runMaintenance(): Promise<void> {
    const cutoffMs = this.#world.clock.nowMs() - this.#limits.ageMaxMs;
    let { bytes } = this.status();
    // A merged ID has to work for as long as its successor, so it ages with the successor's report.
    const entriesByAge = [...this.#entries.values()]
      .map((entry) => {
        const { summary: report } = this.#entries.get(this.resolveMergedId(entry.summary.id)) ?? entry;
        return { entry, report };
      })
      .sort((a, b) => a.report.lastMs - b.report.lastMs);
    const openCount = entriesByAge.filter(({ report }) => isOpen(report)).length;
    const previousEvictedUntilMs = this.#evictedUntilMs;
    for (const { entry, report } of entriesByAge) {
      const isOverLimit = bytes > this.#limits.bytesMax || this.#entries.size > incidentsMax;
      if (!isOverLimit && report.lastMs >= cutoffMs) break;
      // The next update would store an open incident again, under a new ID.
      if (isOpen(report) && openCount <= incidentsMax / 2) continue;
      bytes -= entry.bytes;
      if (isOverLimit && entry.summary.state === 'resolved')
        this.#evictedUntilMs = Math.max(this.#evictedUntilMs, entry.summary.lastMs);
      await this.#remove(entry.summary.id);
    }
    if (this.#evictedUntilMs === previousEvictedUntilMs) return;
    // The marker file is written last, so that a full disk cannot prevent the removals.
    const block = encodeBlock({ fromMs: 0, toMs: this.#evictedUntilMs }, Buffer.alloc(0));
    await this.#world.disk.writeFileAtomic(`${this.#directory}/${evictedFile}`, Buffer.concat(block));
  }

  close(): Promise<void> {
    return this.save();
  }

  #pathOf(id: number): string {
    return `${this.#directory}/${id}.incident`;
  }
}
