// The binary format of the write-ahead log's frames. README.md describes it.

import { crc32 } from 'node:zlib';
import { ByteReader, BytesError, ByteWriter } from '@kubelab/store';
import { NewerFormatError } from '@kubelab/world';
import { readConfiguration, writeConfiguration } from '../raft/configuration.js';
import { decodeEntries, toEncodedBuffers } from '../raft/entries.js';
import type { Entry, HardState, SnapshotMetadata } from '../raft/types.js';

const magic = 0x4c41574b; // "KWAL"
const formatVersion = 2;
export const headerBytes = 24;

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

/** The log is undamaged, but in a format that this version cannot read. */
export class WalFormatError extends Error {
  override readonly name = 'WalFormatError';
  constructor(path: string, offset: number, reason: string) {
    super(
      `${path} cannot be read at byte ${offset}: ${reason}. Start the version that wrote it, save a snapshot with it, and restore that`,
    );
  }
}

/**
 * Format: [u8 flags][version, in a segment's first record][hard state][snapshot][number of entries], then the
 * entries as encoded by entries.ts.
 */
export function encodeRecord(record: WalRecord, isFirstRecord: boolean): Uint8Array[] {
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
export function encodeHeader(
  position: number,
  parts: readonly Uint8Array[],
): { header: Uint8Array; size: number } {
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
export function frameAt(bytes: Uint8Array, position: number): Uint8Array | undefined {
  const header = headerAt(bytes, position);
  if (header === undefined) return undefined;
  const body = bytes.subarray(position + headerBytes, position + headerBytes + header.length);
  return body.byteLength === header.length && crc32(body) === header.crc ? body : undefined;
}

export function headerAt(bytes: Uint8Array, position: number): { length: number; crc: number } | undefined {
  if (position + headerBytes > bytes.byteLength) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + position, headerBytes);
  if (view.getUint32(0, true) !== magic || view.getFloat64(8, true) !== position) return undefined;
  if (view.getUint32(20, true) !== crc32(bytes.subarray(position, position + 20))) return undefined;
  return { length: view.getUint32(4, true), crc: view.getUint32(16, true) };
}

export function decodeFrame(path: string, position: number, payload: Uint8Array): WalRecord {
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
export function hasLaterHeader(bytes: Uint8Array, from: number): boolean {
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
