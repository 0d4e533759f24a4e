import type { PartStatus } from '@kubelab/history/status';
import { DiskError, type DiskFile, type World } from '@kubelab/world';
import { createSerialQueue } from '@kubelab/world/helpers';
import {
  type Block,
  type BlockFilter,
  type BlockHead,
  type Cursor,
  decodeBlocks,
  encodeBlock,
} from './block.js';

const segmentBytesMax = 4 * 2 ** 20;
/** A log is split into at least this many segments, so that removing one drops only a small part of it. */
const segmentsMin = 8;
/**
 * The open segment is sealed at this age. Segments are removed as a whole, so a record may exceed the log's
 * age limit by this much.
 */
const segmentAgeMaxMs = 3_600_000;
/**
 * A new segment requires this much free disk space. etcd-raft may be on the same disk, and must not run out
 * of space.
 */
const reserveBytes = 256 * 2 ** 20;
/**
 * The maximum number of cursors. A cursor records how much of one source's data has been stored. The cursors
 * of the least recently active sources are dropped first.
 */
const cursorsMax = 10_000;

export interface LogLimits {
  readonly bytesMax: number;
  readonly ageMaxMs: number;
}

export interface Period {
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

export interface Segment {
  readonly number: number;
  /**
   * The earliest and the latest time in the segment. Blocks are in the order of their arrival, not of their
   * times.
   */
  fromMs: number;
  toMs: number;
  bytes: number;
}

/**
 * An append-only log of blocks, stored as a directory of segment files. The oldest segments are removed when
 * the log exceeds its size limit or its age limit. Memory holds only a few numbers per segment. README.md has
 * the format.
 */
export class SegmentLog<Head extends BlockHead = BlockHead> {
  readonly #world: Pick<World, 'disk' | 'clock'>;
  readonly #directory: string;
  readonly #limits: LogLimits;
  /** Oldest first. The last one is open if `#openFile` is set. */
  readonly #segments: Segment[] = [];
  readonly #cursors = new Map<string, Cursor>();
  #openFile: DiskFile | undefined;
  #nextNumber = 1;
  /** The newest segment that has been removed. Its size is unknown if an earlier process removed it. */
  #lastRemoved: Pick<Segment, 'number' | 'bytes'> = { number: 0, bytes: 0 };
  #openedAtMs = 0;
  /** Serializes changes of the folder. */
  readonly #enqueue = createSerialQueue();

  private constructor(world: Pick<World, 'disk' | 'clock'>, directory: string, limits: LogLimits) {
    this.#world = world;
    this.#directory = directory;
    this.#limits = limits;
  }

  /** Opens the log. This only creates the directory and writes no file, so it also works on a full disk. */
  static async open<Head extends BlockHead>(
    world: Pick<World, 'disk' | 'clock'>,
    directory: string,
    limits: LogLimits,
  ): Promise<SegmentLog<Head>> {
    const log = new SegmentLog<Head>(world, directory, limits);
    await world.disk.makeDirectory(directory, { private: true });
    await log.#load();
    return log;
  }

  cursor(source: string): Cursor | undefined {
    return this.#cursors.get(source);
  }

  /**
   * Once this resolves, the block survives a process crash, but is not yet synced to disk. Rejects with
   * DiskError.
   */
  append(head: Head, body: Uint8Array): Promise<void> {
    return this.#enqueue(async () => {
      const { bytesMax } = this.#limits;
      const isFull = (this.#segments.at(-1)?.bytes ?? 0) >= Math.min(segmentBytesMax, bytesMax / segmentsMin);
      if (isFull) await this.#seal();
      const file = this.#openFile ?? (await this.#openSegment());
      const segment = this.#segments.at(-1);
      if (segment === undefined) throw new Error('an open file has a segment');
      const buffers = encodeBlock(head, body);
      // After a failed write the next one starts at the same place.
      await file.write(segment.bytes, buffers);
      this.#recordBlock(segment, head, segment.bytes + buffers.reduce((sum, part) => sum + part.length, 0));
      await this.#removeOldSegments();
    });
  }

  /** Returns the segments that have records of the period, oldest first. */
  segments({ sinceMs = 0, untilMs = Number.POSITIVE_INFINITY }: Period = {}): readonly Readonly<Segment>[] {
    return this.#segments.filter(({ fromMs, toMs }) => toMs >= sinceMs && fromMs <= untilMs);
  }

  /** Returns the segment that was written last, even if it has been removed. */
  end(): Readonly<Pick<Segment, 'number' | 'bytes'>> {
    return this.#segments.at(-1) ?? this.#lastRemoved;
  }

  /** Whether blocks at or after the position `start` of a segment have been removed. */
  hasRemovedFrom(segmentNumber: number, start: number): boolean {
    const { number, bytes } = this.#lastRemoved;
    return number > segmentNumber || (number === segmentNumber && bytes > start);
  }

  /** Returns the blocks of a segment from the position `start` on, or none if it has been removed. */
  read(segment: Readonly<Segment>, start = 0, isWanted?: BlockFilter): Promise<Block<Head>[]> {
    return this.#enqueue(async () => {
      if (!this.#segments.includes(segment) || start >= segment.bytes) return [];
      const file = await this.#world.disk.open(this.#pathOf(segment));
      const data = await file.read(start, segment.bytes - start).finally(() => file.close());
      const blocks = decodeBlocks<Head>(data, isWanted);
      if (start === 0) return blocks;
      return blocks.map((block) => ({ ...block, start: block.start + start, end: block.end + start }));
    });
  }

  /** Yields the blocks that have records of the period, in the order of their arrival or the reverse. */
  async *blocks(options: Period & { readonly newestFirst?: boolean } = {}): AsyncGenerator<Block<Head>> {
    const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY, newestFirst = false } = options;
    const inOrder = <T>(items: readonly T[]) => (newestFirst ? items.toReversed() : items);
    for (const segment of inOrder(this.segments(options)))
      for (const block of inOrder(await this.read(segment)))
        if (block.head.toMs >= sinceMs && block.head.fromMs <= untilMs) yield block;
  }

  status(): Omit<PartStatus, 'name'> {
    const oldestMs = Math.min(...this.#segments.map(({ fromMs }) => fromMs));
    return {
      bytes: this.#totalBytes(),
      bytesMax: this.#limits.bytesMax,
      oldestMs: Number.isFinite(oldestMs) ? oldestMs : undefined,
    };
  }

  /** Syncs the open segment to disk and removes expired segments. Call it periodically. */
  runMaintenance(): Promise<void> {
    return this.#enqueue(async () => {
      const ageMs = this.#world.clock.nowMs() - this.#openedAtMs;
      if (ageMs > segmentAgeMaxMs) await this.#seal();
      await this.#openFile?.sync();
      await this.#removeOldSegments();
    });
  }

  close(): Promise<void> {
    return this.#enqueue(async () => {
      const file = this.#openFile;
      await file?.sync().finally(() => file.close());
    });
  }

  async #load(): Promise<void> {
    const { disk, clock } = this.#world;
    const fileNames = await disk.list(this.#directory);
    if (fileNames.includes('cursors')) {
      const [cursorsBlock] = decodeBlocks(await disk.readFile(`${this.#directory}/cursors`));
      const cursors: Cursor[] = cursorsBlock === undefined ? [] : JSON.parse(cursorsBlock.body.toString());
      for (const cursor of cursors) this.#cursors.set(cursor.source, cursor);
    }
    for (const name of fileNames) {
      const [, number, fromMs, toMs] = /^(\d{10})(?:-(\d+)-(\d+)\.segment|\.open)$/.exec(name) ?? [];
      if (number === undefined) continue;
      this.#nextNumber = Number(number) + 1;
      const path = `${this.#directory}/${name}`;
      if (toMs === undefined) await this.#reopen(path, Number(number));
      else {
        const bytes = (await disk.fileSize(path)) ?? 0;
        this.#segments.push({ number: Number(number), fromMs: Number(fromMs), toMs: Number(toMs), bytes });
      }
    }
    const firstNumber = this.#segments[0]?.number ?? 1;
    if (firstNumber > 1) this.#lastRemoved = { number: firstNumber - 1, bytes: Number.POSITIVE_INFINITY };
    this.#openedAtMs = Math.min(clock.nowMs(), this.#segments.at(-1)?.fromMs ?? 0);
  }

  /**
   * Reopens the unsealed segment. An incomplete last block is ignored together with its cursor, so the source
   * sends that data again.
   */
  async #reopen(path: string, number: number): Promise<void> {
    const { disk } = this.#world;
    const segment = emptySegment(number);
    for (const { head, end } of decodeBlocks(await disk.readFile(path)))
      this.#recordBlock(segment, head, end);
    this.#segments.push(segment);
    this.#openFile = await disk.open(path);
  }

  #recordBlock(segment: Segment, { fromMs, toMs, cursor }: BlockHead, bytes: number): void {
    segment.fromMs = Math.min(segment.fromMs, Math.max(0, Math.floor(fromMs)));
    segment.toMs = Math.max(segment.toMs, Math.ceil(toMs));
    segment.bytes = bytes;
    if (cursor === undefined) return;
    this.#cursors.delete(cursor.source);
    this.#cursors.set(cursor.source, cursor);
    const [oldest] = this.#cursors.keys();
    if (this.#cursors.size > cursorsMax && oldest !== undefined) this.#cursors.delete(oldest);
  }

  async #openSegment(): Promise<DiskFile> {
    const { disk, clock } = this.#world;
    if ((await disk.freeBytes(this.#directory)) < reserveBytes) {
      const reserveMiB = reserveBytes / 2 ** 20;
      const message = `less than ${reserveMiB} MiB are free on the disk; this space is reserved for etcd`;
      throw new DiskError('noSpace', this.#directory, message);
    }
    const segment = emptySegment(this.#nextNumber);
    this.#openFile = await disk.open(`${this.#directory}/${paddedNumber(segment)}.open`, { create: true });
    this.#segments.push(segment);
    this.#nextNumber += 1;
    this.#openedAtMs = clock.nowMs();
    await disk.syncDirectory(this.#directory);
    return this.#openFile;
  }

  /** Closes the open segment, and renames it to include its time range. */
  async #seal(): Promise<void> {
    const { disk } = this.#world;
    const [file, segment] = [this.#openFile, this.#segments.at(-1)];
    if (file === undefined || segment === undefined || segment.bytes === 0) return;
    await file.truncate(segment.bytes);
    await file.sync();
    const cursors = Buffer.from(JSON.stringify([...this.#cursors.values()]));
    const cursorsBlock = Buffer.concat(encodeBlock({ fromMs: 0, toMs: 0 }, cursors));
    await disk.writeFileAtomic(`${this.#directory}/cursors`, cursorsBlock);
    await disk.rename(this.#pathOf(segment), this.#sealedPathOf(segment));
    this.#openFile = undefined;
    await file.close();
    await disk.syncDirectory(this.#directory);
  }

  async #removeOldSegments(): Promise<void> {
    const { bytesMax, ageMaxMs } = this.#limits;
    const oldestMs = this.#world.clock.nowMs() - ageMaxMs;
    for (;;) {
      const [segment] = this.#segments;
      if (segment === undefined || this.#isOpen(segment)) return;
      if (this.#totalBytes() <= bytesMax && segment.toMs >= oldestMs) return;
      await this.#world.disk.remove(this.#pathOf(segment));
      this.#segments.shift();
      this.#lastRemoved = segment;
    }
  }

  #totalBytes(): number {
    return this.#segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  #isOpen(segment: Segment): boolean {
    return this.#openFile !== undefined && segment === this.#segments.at(-1);
  }

  #pathOf(segment: Segment): string {
    return this.#isOpen(segment)
      ? `${this.#directory}/${paddedNumber(segment)}.open`
      : this.#sealedPathOf(segment);
  }

  #sealedPathOf(segment: Segment): string {
    return `${this.#directory}/${paddedNumber(segment)}-${segment.fromMs}-${segment.toMs}.segment`;
  }
}

function emptySegment(number: number): Segment {
  return { number, fromMs: Number.POSITIVE_INFINITY, toMs: 0, bytes: 0 };
}

function paddedNumber({ number }: Segment): string {
  return String(number).padStart(10, '0');
}
