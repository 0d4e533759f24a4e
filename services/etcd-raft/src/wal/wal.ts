import type { Logger } from '@kubelab/telemetry';
import { type Disk, DiskError, type DiskFile } from '@kubelab/world';
import type { HardState } from '../raft/types.js';
import { encodeHeader, encodeRecord, headerBytes, type WalRecord } from './frames.js';
import { markAsDiverged, markAsLost, markAsRepaired, writeLogEnd } from './markers.js';
import { readWal, type Segment, segmentPath, type WalContents } from './read-wal.js';

/**
 * The write-ahead log. A segment is a file of frames; a frame is the result of one group commit, which was
 * written and synced. README.md describes the format, and how a torn last write differs from later damage.
 */
const segmentBytesMax = 16 * 2 ** 20;
/**
 * Zeros that are written after a frame whenever the file has to grow; the next frames overwrite them. This
 * keeps most syncs cheap: if a file grows, fdatasync must commit the file system's journal, and waits for all
 * other writes in that journal.
 */
const preallocatedZeros = new Uint8Array(60 * 1024);

export class Wal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Logger;
  #segments: Segment[];
  #file: DiskFile;
  /** Position of the next frame. The segment has only zeros from there to its end. */
  #position: number;
  #fileSize: number;
  #hardState: HardState;
  #failure: Error | undefined;

  private constructor(
    parts: {
      readonly disk: Disk;
      readonly directory: string;
      readonly log: Logger;
      readonly segments: Segment[];
      readonly file: DiskFile;
      readonly position: number;
      readonly size: number;
    },
    hardState: HardState,
  ) {
    this.#disk = parts.disk;
    this.#directory = parts.directory;
    this.#log = parts.log;
    this.#segments = parts.segments;
    this.#file = parts.file;
    this.#position = parts.position;
    this.#fileSize = parts.size;
    this.#hardState = hardState;
  }

  /**
   * Reads the log, removes a torn last write, and opens the log for appending. Rejects with
   * WalCorruptionError or DiskError.
   */
  static async open(
    disk: Disk,
    directory: string,
    log: Logger,
  ): Promise<{ wal: Wal; contents: WalContents }> {
    await disk.makeDirectory(directory);
    const stored = await readWal(disk, directory);
    const { contents, segments, position, isTorn, corruption } = stored;
    if (corruption !== undefined) throw corruption;
    const lastSegment = segments.at(-1);
    if (isTorn && lastSegment !== undefined) {
      log.warn(
        { path: lastSegment.path, position, bytes: stored.size },
        'the log ends with an incomplete write, probably from a crash; discarding that write',
      );
      await truncate(disk, lastSegment.path, position);
    }
    const size = isTorn ? position : stored.size;
    const activeSegment =
      lastSegment === undefined
        ? await createSegment(disk, directory, 1)
        : { segment: lastSegment, file: await disk.open(lastSegment.path) };
    if (lastSegment === undefined) segments.push(activeSegment.segment);
    const { file } = activeSegment;
    const wal = new Wal({ disk, directory, log, segments, file, position, size }, contents.hardState);
    // The segment is new, or the process crashed before it wrote the segment's first record.
    if (position === 0) await wal.#writeFirstRecord();
    else await wal.#recordEnd();
    return { wal, contents };
  }

  /**
   * Appends a record, which is durable when the promise resolves. Calls must not overlap. After a failure all
   * further calls fail: the content of the disk is unknown until a restart reads it.
   */
  async append(record: WalRecord): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      if (this.#position > segmentBytesMax) await this.#rotate();
      const wasLost = this.#hardState.hasLostData === true;
      const isLost = record.hardState === undefined ? wasLost : record.hardState.hasLostData === true;
      const hasDiverged = record.hardState?.hasDiverged === true;
      if (hasDiverged) await markAsDiverged(this.#disk, this.#directory);
      if (isLost && !wasLost) await markAsLost(this.#disk, this.#directory);
      await this.#write(record);
      if (wasLost && !isLost && !hasDiverged) await markAsRepaired(this.#disk, this.#directory);
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
      throw this.#failure;
    }
  }

  /** Removes segments whose entries are all at or before `index`. */
  async releaseTo(index: number): Promise<void> {
    while (this.#segments.length > 1) {
      const [oldestSegment] = this.#segments;
      if (oldestSegment === undefined || oldestSegment.lastIndex > index) return;
      await this.#disk.remove(oldestSegment.path);
      await this.#disk.syncDirectory(this.#directory);
      // An overlapping call may have removed the same segment.
      this.#segments = this.#segments.filter((segment) => segment !== oldestSegment);
    }
  }

  async close(): Promise<void> {
    if (this.#failure === undefined) await this.#recordEnd();
    await this.#file.close();
  }

  /** If this fails, the previous record stays valid, because a log only grows. */
  async #recordEnd(): Promise<void> {
    const end = { sequence: this.#segments.at(-1)?.sequence ?? 0, position: this.#position };
    try {
      // A process that was killed may have written its last frame without syncing it.
      await this.#file.sync();
      await writeLogEnd(this.#disk, this.#directory, end);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#log.warn({ error }, 'the end of the log could not be recorded');
    }
  }

  async #write(record: WalRecord, isFirstRecord = false): Promise<void> {
    const parts = encodeRecord(record, isFirstRecord);
    const { header, size } = encodeHeader(this.#position, parts);
    const end = this.#position + headerBytes + size;
    const mustGrow = end > this.#fileSize;
    await this.#file.write(
      this.#position,
      mustGrow ? [header, ...parts, preallocatedZeros] : [header, ...parts],
    );
    await this.#file.sync();
    this.#position = end;
    if (mustGrow) this.#fileSize = end + preallocatedZeros.byteLength;
    if (record.hardState !== undefined) this.#hardState = record.hardState;
    const segment = this.#segments.at(-1);
    const lastIndex = record.entries.at(-1)?.index ?? record.snapshot?.index;
    if (segment !== undefined && lastIndex !== undefined) segment.lastIndex = lastIndex;
  }

  async #rotate(): Promise<void> {
    const previousSegment = this.#segments.at(-1);
    // Remove the preallocated zeros, because every segment except the last must end with a complete frame.
    await this.#file.truncate(this.#position);
    await this.#file.sync();
    const { segment, file } = await createSegment(
      this.#disk,
      this.#directory,
      (previousSegment?.sequence ?? 0) + 1,
    );
    await this.#file.close();
    this.#file = file;
    this.#position = 0;
    this.#fileSize = 0;
    this.#segments.push({ ...segment, lastIndex: previousSegment?.lastIndex ?? 0 });
    await this.#writeFirstRecord();
  }

  /**
   * Each segment starts with the version of the format and the hard state, so that older segments are
   * needed for their entries only.
   */
  #writeFirstRecord(): Promise<void> {
    return this.#write({ hardState: this.#hardState, entries: [] }, true);
  }
}

async function createSegment(
  disk: Disk,
  directory: string,
  sequence: number,
): Promise<{ segment: Segment; file: DiskFile }> {
  const path = segmentPath(directory, sequence);
  const file = await disk.open(path, { create: true, truncate: true });
  await file.sync();
  await disk.syncDirectory(directory);
  return { segment: { sequence, path, lastIndex: 0 }, file };
}

async function truncate(disk: Disk, path: string, size: number): Promise<void> {
  const file = await disk.open(path);
  await file.truncate(size);
  await file.sync();
  await file.close();
}
