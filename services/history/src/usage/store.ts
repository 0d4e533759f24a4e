import { pointsMax, sampleStepMs, type UsageScope, usageScopes } from '@kubelab/history/usage';
import type { Clock } from '@kubelab/world';
import type { Batch, LaneSink } from '../recorder.js';
import { type Cursor, parseLines } from '../storage/block.js';
import type { DataFolder } from '../storage/data-folder.js';
import type { Segment, SegmentLog } from '../storage/segment-log.js';
import { Summary } from './summary.js';
import { decodeTables, encodeTables, type Table, type UsageHead } from './tables.js';

/** Each tier downsamples the previous tier. `share` is its fraction of the history's disk budget. */
const tierConfigs = [
  { name: 'usage', stepMs: sampleStepMs, share: 0.08 },
  { name: 'usage-1m', stepMs: 60_000, share: 0.055 },
  { name: 'usage-10m', stepMs: 600_000, share: 0.015 },
] as const;
/**
 * The name of the cursor that records how far a tier has summarized the next finer tier. In this cursor,
 * `run` is a segment of the finer tier, and `last` an offset in it.
 */
const finerTierSource = 'finer';

interface Tier {
  readonly stepMs: number;
  readonly log: SegmentLog<UsageHead>;
  /** The time step in which this tier last summarized the finer tier's blocks. */
  lastSummarizedStep: number;
}

/** The blocks of a segment from `start` to `end`. */
interface Range {
  readonly log: SegmentLog<UsageHead>;
  readonly segment: Readonly<Segment>;
  readonly start: number;
  readonly end: number;
}

/** A queried period, divided into `points` time steps of `stepMs` each. */
export interface UsageWindow {
  readonly startMs: number;
  readonly stepMs: number;
  readonly points: number;
  /**
   * Yields the period's sample tables, in any order. A table has one row per pod, node or component. Samples
   * that arrive meanwhile are left out.
   */
  tables(scope: UsageScope): AsyncGenerator<Table>;
}

/** Stores resource usage samples on disk at three resolutions. Only the log positions are held in memory. */
export class UsageStore implements LaneSink {
  readonly #clock: Clock;
  readonly #sampleTier: Tier;
  readonly #tiers: readonly Tier[];
  #pendingUpdate: Promise<void> | undefined;

  private constructor(clock: Clock, samples: Tier, summaries: readonly Tier[]) {
    this.#clock = clock;
    this.#sampleTier = samples;
    this.#tiers = [samples, ...summaries];
  }

  static async open(clock: Clock, folder: DataFolder): Promise<UsageStore> {
    const openTier = async ({ name, stepMs, share }: (typeof tierConfigs)[number]): Promise<Tier> => ({
      stepMs,
      log: await folder.openLog(name, share),
      lastSummarizedStep: 0,
    });
    const [samples, ...summaries] = tierConfigs;
    const store = new UsageStore(clock, await openTier(samples), await Promise.all(summaries.map(openTier)));
    await folder.tryWrite(() => store.#rewindCursors());
    return store;
  }

  cursor(source: string): Cursor | undefined {
    return this.#sampleTier.log.cursor(source);
  }

  /**
   * Writes the summaries before the batch. If that fails, the batch is not stored, and its source sends it
   * again.
   */
  async append({ cursor, toMs }: Batch['head'], lines: Batch['body']): Promise<void> {
    await this.#summarize();
    const { head, body } = encodeTables(parseLines<Table>(lines), toMs);
    await this.#sampleTier.log.append({ ...head, cursor }, body);
  }

  /** Reads from the finest tier that reaches back to `sinceMs` and has few enough points in the period. */
  read(sinceMs: number, untilMs: number): UsageWindow {
    const pointCountOf = ({ stepMs }: Tier) =>
      Math.floor(untilMs / stepMs) - Math.floor(sinceMs / stepMs) + 1;
    const oldestTimeOf = ({ log }: Tier) =>
      Math.max(sinceMs, log.status().oldestMs ?? Number.POSITIVE_INFINITY);
    const oldestMs = Math.min(...this.#tiers.map(oldestTimeOf));
    const tier = this.#tiers.reduce((chosenTier, coarserTier) =>
      pointCountOf(chosenTier) <= pointsMax && oldestTimeOf(chosenTier) <= oldestMs
        ? chosenTier
        : coarserTier,
    );
    // Rounding the start down may add a point.
    const factor = pointCountOf(tier) <= pointsMax ? 1 : Math.ceil(pointCountOf(tier) / (pointsMax - 1));
    const stepMs = tier.stepMs * factor;
    const startMs = sinceMs - (sinceMs % stepMs);
    const points = Math.floor((untilMs - startMs) / stepMs) + 1;
    const endMs = startMs + points * stepMs;
    const overlaps = ({ fromMs, toMs }: { fromMs: number; toMs: number }) =>
      toMs >= startMs && fromMs < endMs;
    // The latest samples are not summarized yet, so also read the newest blocks of the finer tiers.
    const usedTiers = this.#tiers.slice(0, this.#tiers.indexOf(tier) + 1);
    const ranges = usedTiers
      .flatMap(({ log }, index) => rangesAfter(log, usedTiers[index + 1]?.log.cursor(finerTierSource)))
      .filter(({ segment }) => overlaps(segment));
    async function* tables(scope: UsageScope) {
      for (const range of ranges)
        for (const block of await readBlocks(range))
          if (overlaps(block.head)) yield* decodeTables(block, scope);
    }
    return { startMs, stepMs, points, tables };
  }

  /** Concurrent batches from several sources all wait for the same update. */
  #summarize(): Promise<void> {
    this.#pendingUpdate ??= this.#update().finally(() => {
      this.#pendingUpdate = undefined;
    });
    return this.#pendingUpdate;
  }

  /**
   * Summarizes each tier's new blocks into the next tier. Late samples add a second row for their step, and
   * readers merge the rows.
   */
  async #update(): Promise<void> {
    const nowMs = this.#clock.nowMs();
    for (const [source, tier] of this.#adjacentTiers()) {
      const step = Math.floor(nowMs / tier.stepMs);
      if (tier.lastSummarizedStep === step) continue;
      for (const range of rangesAfter(source.log, tier.log.cursor(finerTierSource))) {
        const summary = new Summary(tier.stepMs);
        for (const block of await readBlocks(range))
          for (const scope of usageScopes) for (const table of decodeTables(block, scope)) summary.add(table);
        const { head, body } = encodeTables(summary.tables(), nowMs);
        const cursor = { source: finerTierSource, run: range.segment.number, last: range.end };
        await tier.log.append({ ...head, cursor }, body);
      }
      tier.lastSummarizedStep = step;
    }
  }

  /**
   * Moves back a cursor that points beyond the end of the finer tier. That happens if a power cut truncated
   * that tier, or if all segments have expired and their numbers begin again.
   */
  async #rewindCursors(): Promise<void> {
    for (const [source, { log }] of this.#adjacentTiers()) {
      const { number: run = 0, bytes: last = 0 } = source.log.segments().at(-1) ?? {};
      const cursor = log.cursor(finerTierSource);
      if (cursor === undefined || (Number(cursor.run) - run || cursor.last - last) <= 0) continue;
      const { head, body } = encodeTables([], this.#clock.nowMs());
      await log.append({ ...head, cursor: { source: finerTierSource, run, last } }, body);
    }
  }

  #adjacentTiers(): (readonly [source: Tier, summary: Tier])[] {
    return this.#tiers.flatMap((source, index) => {
      const summary = this.#tiers[index + 1];
      return summary === undefined ? [] : [[source, summary] as const];
    });
  }
}

function rangesAfter(log: SegmentLog<UsageHead>, cursor: Cursor | undefined): Range[] {
  const { run = 0, last = 0 } = cursor ?? {};
  return log
    .segments()
    .filter(({ number }) => number >= Number(run))
    .map((segment) => ({ log, segment, start: segment.number === run ? last : 0, end: segment.bytes }))
    .filter(({ start, end }) => start < end);
}

async function readBlocks({ log, segment, start, end }: Range) {
  return (await log.read(segment, start)).filter((block) => block.end <= end);
}
