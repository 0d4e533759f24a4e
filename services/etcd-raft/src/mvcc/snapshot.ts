import { NewerFormatError } from '@kubelab/world';
import type { BackendState } from './backend.js';
import { crc32c } from './crc32c.js';
import { readRecord, recordBytes, type Version, writeRecord } from './version.js';

/**
 * The format of the MVCC store's snapshots: the text `kubelab-mvcc`, a u8 format version, then frames,
 * big-endian. A frame is: u32 length of the payload, u32 CRC-32C over kind and payload, u8 kind, payload. The
 * kinds, in this order:
 *   1 state (once)     f64 revision, f64 compactRevision, f64 appliedIndex
 *   2 meta (each)      u32 length of the key, key (UTF-8), value
 *   3 versions (each)  records (version.ts), each after its u32 length, in the order of (main, sub)
 *   4 end (once)       f64 number of metas, f64 number of versions, u32 CRC-32C over all earlier CRCs
 * Frames may be split over chunks in any way.
 */
const magic = Buffer.from('kubelab-mvcc');
const formatVersion = 1;
const chunkBytes = 256 * 1024;
const frameHeaderBytes = 9;
/**
 * Limit for valid frames. A frame has the size of a chunk, or contains a single larger version or meta entry;
 * the request size limit keeps both far below this value.
 */
const payloadBytesMax = 64 * 1024 * 1024;

const frameKinds = { state: 1, meta: 2, versions: 3, end: 4 } as const;

export interface SnapshotParts {
  readonly state: BackendState;
  readonly meta: readonly (readonly [string, Uint8Array])[];
  readonly segments: readonly (readonly Version[])[];
}

export interface SnapshotOptions {
  /**
   * Set if the reader is done with each chunk before it takes the next, so that chunks can share memory. New
   * memory for each chunk costs page faults, and makes V8 collect its whole heap.
   */
  readonly reusesMemory?: boolean;
}

export function* writeSnapshot(
  { state, meta, segments }: SnapshotParts,
  readBody: (version: Version) => Uint8Array,
  { reusesMemory = false }: SnapshotOptions = {},
): Generator<Uint8Array, void, undefined> {
  let crc = 0;
  /** Writes the header of a frame whose payload is already in the buffer. */
  const sealFrame = (kind: number, frameBuffer: Buffer): Buffer => {
    frameBuffer.writeUInt32BE(frameBuffer.byteLength - frameHeaderBytes, 0);
    frameBuffer[8] = kind;
    frameBuffer.writeUInt32BE(crc32c(frameBuffer.subarray(8)), 4);
    crc = crc32c(frameBuffer.subarray(4, 8), crc);
    return frameBuffer;
  };
  const buildFrame = (kind: number, payload: Buffer): Buffer =>
    sealFrame(kind, Buffer.concat([Buffer.alloc(frameHeaderBytes), payload]));
  const { revision, compactRevision, appliedIndex } = state;
  yield Buffer.concat([
    magic,
    Buffer.of(formatVersion),
    buildFrame(frameKinds.state, encodeDoubles(revision, compactRevision, appliedIndex)),
  ]);
  for (const [key, value] of meta) yield buildFrame(frameKinds.meta, encodeMeta(key, value));
  let versionCount = 0;
  let versionsFrame = Buffer.alloc(0);
  let usedBytes = frameHeaderBytes;
  for (const segment of segments)
    for (const version of segment) {
      if (version.isCompactedAt(compactRevision)) continue;
      const bytes = recordBytes(version);
      if (usedBytes + 4 + bytes > versionsFrame.byteLength) {
        if (usedBytes > frameHeaderBytes)
          yield sealFrame(frameKinds.versions, versionsFrame.subarray(0, usedBytes));
        const size = frameHeaderBytes + Math.max(chunkBytes, 4 + bytes);
        if (!reusesMemory || size !== versionsFrame.byteLength) versionsFrame = Buffer.allocUnsafeSlow(size);
        usedBytes = frameHeaderBytes;
      }
      versionsFrame.writeUInt32BE(bytes, usedBytes);
      writeRecord(versionsFrame, usedBytes + 4, version, readBody(version));
      usedBytes += 4 + bytes;
      versionCount += 1;
    }
  if (usedBytes > frameHeaderBytes)
    yield sealFrame(frameKinds.versions, versionsFrame.subarray(0, usedBytes));
  const crcBytes = Buffer.alloc(4);
  crcBytes.writeUInt32BE(crc);
  yield buildFrame(frameKinds.end, Buffer.concat([encodeDoubles(meta.length, versionCount), crcBytes]));
}

function encodeDoubles(...values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(8 * values.length);
  for (const [index, value] of values.entries()) bytes.writeDoubleBE(value, 8 * index);
  return bytes;
}

function encodeMeta(key: string, value: Uint8Array): Buffer {
  const name = Buffer.from(key);
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(name.byteLength);
  return Buffer.concat([length, name, value]);
}

export interface SnapshotTarget {
  addMeta(key: string, value: Uint8Array): void;
  /** `body` is a view of the reader's buffer, so the target must copy it. */
  addVersion(version: Version, body: Uint8Array): void;
  /** Called after each frame, which has about 256 KiB. */
  afterFrame(): Promise<void>;
}

/** The bytes are not a complete snapshot in this format. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
}

/**
 * Passes the content to `target` while reading. Rejects with SnapshotError; `target` must
 * then discard what it received.
 */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  target: SnapshotTarget,
): Promise<BackendState> {
  const reader = new SnapshotReader(target);
  let unreadBytes: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    const buffer: Buffer = unreadBytes.byteLength === 0 ? bytes : Buffer.concat([unreadBytes, bytes]);
    unreadBytes = buffer.subarray(await reader.read(buffer));
  }
  if (unreadBytes.byteLength > 0) throw new SnapshotError('the snapshot ends within a frame');
  return reader.finish();
}

class SnapshotReader {
  readonly #target: SnapshotTarget;
  #hasReadHeader = false;
  #state: BackendState | undefined;
  #hasReadEnd = false;
  #crc = 0;
  #metaCount = 0;
  #versionCount = 0;
  #lastRevision = { main: 0, sub: 0 };

  constructor(target: SnapshotTarget) {
    this.#target = target;
  }

  /** Reads all complete frames. Returns the number of bytes read. */
  async read(bytes: Buffer): Promise<number> {
    let offset = 0;
    if (!this.#hasReadHeader) {
      if (bytes.byteLength <= magic.byteLength) return 0;
      if (!bytes.subarray(0, magic.byteLength).equals(magic))
        throw new SnapshotError('not a kubelab snapshot');
      const format = bytes.readUInt8(magic.byteLength);
      if (format > formatVersion)
        throw new NewerFormatError("the snapshot's state", {
          foundFormat: format,
          supportedFormat: formatVersion,
        });
      if (format < formatVersion) throw new SnapshotError(`the snapshot has the unknown format ${format}`);
      offset = magic.byteLength + 1;
      this.#hasReadHeader = true;
    }
    while (bytes.byteLength - offset >= frameHeaderBytes) {
      const length = bytes.readUInt32BE(offset);
      if (length > payloadBytesMax)
        throw new SnapshotError(`a frame of ${length} bytes: the snapshot is damaged`);
      const frameEnd = offset + frameHeaderBytes + length;
      if (frameEnd > bytes.byteLength) break;
      if (crc32c(bytes.subarray(offset + 8, frameEnd)) !== bytes.readUInt32BE(offset + 4))
        throw new SnapshotError('a checksum is wrong: the snapshot is damaged');
      this.#readFrame(bytes.readUInt8(offset + 8), bytes.subarray(offset + frameHeaderBytes, frameEnd));
      this.#crc = crc32c(bytes.subarray(offset + 4, offset + 8), this.#crc);
      offset = frameEnd;
      await this.#target.afterFrame();
    }
    return offset;
  }

  finish(): BackendState {
    if (!this.#hasReadEnd || this.#state === undefined)
      throw new SnapshotError('the snapshot has no end marker');
    return this.#state;
  }

  #readFrame(kind: number, payload: Buffer): void {
    if (this.#hasReadEnd) throw new SnapshotError('the snapshot has data after its end');
    if ((kind === frameKinds.state) !== (this.#state === undefined))
      throw new SnapshotError('the snapshot has no single state frame');
    try {
      if (kind === frameKinds.state) this.#state = readState(payload);
      else if (kind === frameKinds.meta) this.#readMeta(payload);
      else if (kind === frameKinds.versions) this.#readRecords(payload);
      else if (kind === frameKinds.end) this.#readEnd(payload);
      else throw new SnapshotError(`a frame of unknown kind ${kind}`);
    } catch (error) {
      if (error instanceof RangeError) throw new SnapshotError('a frame is too short', { cause: error });
      throw error;
    }
  }

  #readMeta(payload: Buffer): void {
    const length = payload.readUInt32BE(0);
    if (4 + length > payload.byteLength) throw new SnapshotError('a meta frame is too short');
    this.#target.addMeta(payload.toString('utf8', 4, 4 + length), payload.subarray(4 + length));
    this.#metaCount += 1;
  }

  #readRecords(payload: Buffer): void {
    for (let offset = 0; offset < payload.byteLength; ) {
      const recordEnd = offset + 4 + payload.readUInt32BE(offset);
      if (recordEnd > payload.byteLength) throw new SnapshotError('a version is too short');
      const record = payload.subarray(offset + 4, recordEnd);
      const version = readRecord(record);
      const { main, sub } = version;
      if (
        main < this.#lastRevision.main ||
        (main === this.#lastRevision.main && sub <= this.#lastRevision.sub)
      )
        throw new SnapshotError(`version ${main}.${sub} is out of order`);
      this.#lastRevision = { main, sub };
      this.#target.addVersion(version, record.subarray(record.byteLength - version.bodyLength));
      this.#versionCount += 1;
      offset = recordEnd;
    }
  }

  #readEnd(payload: Buffer): void {
    if (payload.readDoubleBE(0) !== this.#metaCount || payload.readDoubleBE(8) !== this.#versionCount)
      throw new SnapshotError('the snapshot lacks frames');
    if (payload.readUInt32BE(16) !== this.#crc)
      throw new SnapshotError('the snapshot contains foreign frames');
    this.#hasReadEnd = true;
  }
}

function readState(payload: Buffer): BackendState {
  const [revision, compactRevision, appliedIndex] = [0, 8, 16].map((offset) => payload.readDoubleBE(offset));
  if (revision === undefined || compactRevision === undefined || appliedIndex === undefined)
    throw new SnapshotError('the state frame is too short');
  return { revision, compactRevision, appliedIndex };
}
