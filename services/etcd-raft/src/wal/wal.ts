import { crc32 } from 'node:zlib';
import { ByteReader, BytesError, ByteWriter } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import { type Disk, type DiskFile, NewerFormatError } from '@kubelab/world';
import { lostDataRemedy } from '../backup/contract.js';
import { readConfiguration, writeConfiguration } from '../raft/configuration.js';
import { decodeEntries, toEncodedBuffers } from '../raft/entries.js';
import type { Entry, HardState, SnapshotMetadata } from '../raft/types.js';

/**
 * The write-ahead log. A segment is a file of frames; a frame is the result of one group commit, which was
 * written and synced. README.md describes the format, and how a torn last write differs from later damage.
 */
const magic = 0x4c41574b; // "KWAL"
const formatVersion = 2;
const headerBytes = 24;
const segmentBytesMax = 16 * 2 ** 20;
/**
 * Zeros that are written after a frame whenever the file has to grow; the next frames overwrite them. This
 * keeps most syncs cheap: if a file grows, fdatasync must commit the file system's journal, and waits for all
 * other writes in that journal.
 */
const preallocatedZeros = new Uint8Array(60 * 1024);
const fileNamePattern = /^[0-9a-f]{16}\.wal$/;

export interface WalRecord {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  /**
   * The log starts after this snapshot. Written when the snapshot replaces the log: one from a leader,
   * or the initial one of a cluster.
   */
  readonly snapshot?: SnapshotMetadata | undefined;
}

/** Flags in the first byte of a record. `segmentHead` marks the first record of a segment. */
const recordFlags = { hardState: 1, snapshot: 2, segmentHead: 4 } as const;

export interface WalContents {
  readonly hardState: HardState;
  /** The latest snapshot that replaced the log, if any. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** Consecutive entries; the first may have any index. */
  readonly entries: Entry[];
}

/**
 * The log was damaged after it was written. A crash cannot cause this, and the
 * member must not continue with it.
 */
export class WalCorruptionError extends Error {
  override readonly name = 'WalCorruptionError';
  constructor(path: string, offset: number, reason: string) {
    super(
      `${path} is damaged at byte ${offset}: ${reason}. Acknowledged data is lost on this member; the other members have it. ` +
        lostDataRemedy('NAME'),
    );
  }
}

/** The log is undamaged, but in a format that this version cannot read. */
export class WalFormatError extends Error {
  override readonly name = 'WalFormatError';
  constructor(path: string, offset: number, reason: string) {
    super(
      `${path} cannot be read at byte ${offset}: ${reason}. Start the version that wrote it, save a snapshot with it, and restore that`,
    );
  }
}

interface Segment {
  readonly sequence: number;
  readonly path: string;
  /**
   * Index of the last entry in the segment. The segment can be removed once a snapshot contains that entry.
   */
  lastIndex: number;
}

export class Wal {
  readonly #disk: Disk;
  readonly #directory: string;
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
      readonly segments: Segment[];
      readonly file: DiskFile;
      readonly position: number;
      readonly size: number;
    },
    hardState: HardState,
  ) {
    this.#disk = parts.disk;
    this.#directory = parts.directory;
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
    const fileNames = (await disk.list(directory)).filter((name) => fileNamePattern.test(name));
    const replay = new WalReplay();
    const segments: Segment[] = [];
    let position = 0;
    let size = 0;
    for (const [fileIndex, name] of fileNames.entries()) {
      const path = `${directory}/${name}`;
      const isLast = fileIndex === fileNames.length - 1;
      const bytes = await disk.readFile(path);
      position = readSegment(path, bytes, isLast, replay);
      segments.push({ sequence: Number.parseInt(name, 16), path, lastIndex: replay.lastIndex });
      size = bytes.byteLength;
      if (bytes.subarray(position).some((byte) => byte !== 0)) {
        log.warn(
          { path, position, bytes: bytes.byteLength },
          'the log ends with an incomplete write, probably from a crash; discarding that write',
        );
        await truncate(disk, path, position);
        size = position;
      }
    }
    const { hardState, snapshot, entries } = replay;
    const lastSegment = segments.at(-1);
    const activeSegment =
      lastSegment === undefined
        ? await createSegment(disk, directory, 1)
        : { segment: lastSegment, file: await disk.open(lastSegment.path) };
    if (lastSegment === undefined) segments.push(activeSegment.segment);
    const wal = new Wal({ disk, directory, segments, file: activeSegment.file, position, size }, hardState);
    // The segment is new, or the process crashed before it wrote the segment's first record.
    if (position === 0) await wal.#writeFirstRecord();
    return { wal, contents: { hardState, snapshot, entries } };
  }

  /**
   * Appends a record, which is durable when the promise resolves. Calls must not overlap. After a failure all
   * further calls fail: the content of the disk is unknown until a restart reads it.
   */
  async append(record: WalRecord): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      if (this.#position > segmentBytesMax) await this.#rotate();
      await this.#write(record);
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
      this.#segments = this.#segments.slice(1);
    }
  }

  async close(): Promise<void> {
    await this.#file.close();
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
  const path = `${directory}/${sequence.toString(16).padStart(16, '0')}.wal`;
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

/* ---------------------------------------------------------------- frames */

/**
 * Format: [u8 flags][version, in a segment's first record][hard state][snapshot][number of entries], then the
 * entries as encoded by entries.ts.
 */
function encodeRecord(record: WalRecord, isFirstRecord: boolean): Uint8Array[] {
  const writer = new ByteWriter(128);
  const { hardState, snapshot, entries } = record;
  writer.u8(
    (hardState === undefined ? 0 : recordFlags.hardState) |
      (snapshot === undefined ? 0 : recordFlags.snapshot) |
      (isFirstRecord ? recordFlags.segmentHead : 0),
  );
  if (isFirstRecord) writer.uint(formatVersion);
  if (hardState !== undefined)
    writer
      .uint(hardState.term)
      .text(hardState.votedFor ?? '')
      .uint(hardState.commit);
  if (snapshot !== undefined)
    writeConfiguration(writer.uint(snapshot.index).uint(snapshot.term), snapshot.configuration);
  writer.uint(entries.length);
  return [writer.finish(), ...toEncodedBuffers(entries)];
}

/** Throws BytesError or NewerFormatError. */
function decodeRecord(path: string, bytes: Uint8Array, isFirstRecord: boolean): WalRecord {
  const reader = new ByteReader(bytes);
  const flags = reader.u8();
  if (isFirstRecord && (flags & recordFlags.segmentHead) === 0)
    throw new BytesError('it is of format 1, which is no longer read');
  if ((flags & recordFlags.segmentHead) !== 0) {
    const foundFormat = reader.uint();
    if (foundFormat > formatVersion)
      throw new NewerFormatError(path, { foundFormat, supportedFormat: formatVersion });
    if (foundFormat < formatVersion)
      throw new BytesError(`it is of format ${foundFormat}, which is no longer read`);
  }
  if ((flags & ~(recordFlags.hardState | recordFlags.snapshot | recordFlags.segmentHead)) !== 0)
    throw new BytesError(`a record has the unknown flags ${flags}`);
  const hardState = (flags & recordFlags.hardState) === 0 ? undefined : readHardState(reader);
  const snapshot = (flags & recordFlags.snapshot) === 0 ? undefined : readMetadata(reader);
  const entryCount = reader.uint();
  return { hardState, snapshot, entries: decodeEntries(reader.rest(), entryCount) };
}

function readMetadata(reader: ByteReader): SnapshotMetadata {
  return { index: reader.uint(), term: reader.uint(), configuration: readConfiguration(reader) };
}

function readHardState(reader: ByteReader): HardState {
  const term = reader.uint();
  const votedFor = reader.text();
  return { term, votedFor: votedFor === '' ? undefined : votedFor, commit: reader.uint() };
}

/**
 * Format, little endian: [u32 magic][u32 length of payload][f64 position in the file][u32 crc32 of
 * payload][u32 crc32 of the header before this field].
 */
function encodeHeader(position: number, parts: readonly Uint8Array[]): { header: Uint8Array; size: number } {
  const header = new Uint8Array(headerBytes);
  const view = new DataView(header.buffer);
  let size = 0;
  let crc = 0;
  for (const part of parts) {
    size += part.byteLength;
    crc = crc32(part, crc);
  }
  view.setUint32(0, magic, true);
  view.setUint32(4, size, true);
  view.setFloat64(8, position, true);
  view.setUint32(16, crc, true);
  view.setUint32(20, crc32(header.subarray(0, 20)), true);
  return { header, size };
}

/** The payload of the frame at `position`; undefined if there is no complete frame. */
function frameAt(bytes: Uint8Array, position: number): Uint8Array | undefined {
  const header = headerAt(bytes, position);
  if (header === undefined) return undefined;
  const body = bytes.subarray(position + headerBytes, position + headerBytes + header.length);
  return body.byteLength === header.length && crc32(body) === header.crc ? body : undefined;
}

function headerAt(bytes: Uint8Array, position: number): { length: number; crc: number } | undefined {
  if (position + headerBytes > bytes.byteLength) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + position, headerBytes);
  if (view.getUint32(0, true) !== magic || view.getFloat64(8, true) !== position) return undefined;
  if (view.getUint32(20, true) !== crc32(bytes.subarray(position, position + 20))) return undefined;
  return { length: view.getUint32(4, true), crc: view.getUint32(16, true) };
}

/** Replays the frames of a segment. Returns the end of the last complete frame. */
function readSegment(path: string, bytes: Uint8Array, isLast: boolean, replay: WalReplay): number {
  let position = 0;
  while (position < bytes.byteLength) {
    const payload = frameAt(bytes, position);
    if (payload === undefined) {
      // Each frame is synced before the next is written. So a later header proves
      // that this frame was once complete.
      if (!isLast || hasLaterHeader(bytes, position + 1))
        throw new WalCorruptionError(path, position, 'a synced record does not match its checksum');
      return position;
    }
    // Entries are views of the segment's bytes, not copies. A segment's bytes stay in memory while the log
    // has one of its entries.
    replay.add(decodeFrame(path, position, payload));
    position += headerBytes + payload.byteLength;
  }
  return position;
}

function decodeFrame(path: string, position: number, payload: Uint8Array): WalRecord {
  try {
    return decodeRecord(path, payload, position === 0);
  } catch (error) {
    if (error instanceof BytesError) throw new WalFormatError(path, position, error.message);
    throw error;
  }
}

/**
 * Whether there is a valid frame header at or after `from`. It must be searched for, because the end
 * of the damaged frame is unknown.
 */
function hasLaterHeader(bytes: Uint8Array, from: number): boolean {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const pattern = Buffer.alloc(4);
  pattern.writeUInt32LE(magic);
  for (
    let offset = buffer.indexOf(pattern, from);
    offset >= 0;
    offset = buffer.indexOf(pattern, offset + 1)
  ) {
    if (headerAt(bytes, offset) !== undefined) return true;
  }
  return false;
}

/** Rebuilds the hard state and the entries by replaying WAL records in order. */
class WalReplay {
  hardState: HardState = { term: 0, votedFor: undefined, commit: 0 };
  snapshot: SnapshotMetadata | undefined;
  readonly entries: Entry[] = [];

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? this.snapshot?.index ?? 0;
  }

  add(record: WalRecord): void {
    if (record.hardState !== undefined) this.hardState = record.hardState;
    if (record.snapshot !== undefined) {
      this.snapshot = record.snapshot;
      this.entries.length = 0;
    }
    for (const entry of record.entries) this.#put(entry);
  }

  /** Adds an entry. It replaces the one with the same index, and all after it. */
  #put(entry: Entry): void {
    const firstEntry = this.entries[0];
    if (firstEntry !== undefined)
      this.entries.length = Math.min(this.entries.length, Math.max(0, entry.index - firstEntry.index));
    this.entries.push(entry);
  }
}
