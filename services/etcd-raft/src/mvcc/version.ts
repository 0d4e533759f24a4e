import type { Key, KeyValue, LeaseId } from '@kubelab/store';
import type { Slab } from './slab.js';

/**
 * A key's bytes as a string with char codes 0 to 255. Such strings sort in byte order, can be
 * used in maps, and are immutable.
 */
export type KeyName = string;

export function keyName(key: Key): KeyName {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');
}

export interface VersionFields {
  readonly name: KeyName;
  /** The revision of the transaction that made this change. */
  readonly main: number;
  /** The position of this change within its transaction. */
  readonly sub: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly valueLength: number;
  readonly traceLength: number;
}

/**
 * One change of one key. Its revision is {main, sub} as in etcd, where `sub` is its position in the
 * transaction. A delete has version 0. The body (key, value and trace context) is in a slab (a shared memory
 * buffer) or on disk in the backend. A store often has a million of these objects, so they have few and
 * simple fields.
 */
export class Version implements VersionFields {
  readonly name: KeyName;
  readonly main: number;
  readonly sub: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly valueLength: number;
  readonly traceLength: number;
  /** Main revision of the key's next change; 0 for the newest version. */
  supersededAt = 0;
  /** Undefined if the body is only on disk. */
  slab: Slab | undefined = undefined;
  /** Offset of the body in the slab. */
  offset = 0;

  constructor(fields: VersionFields) {
    this.name = fields.name;
    this.main = fields.main;
    this.sub = fields.sub;
    this.createRevision = fields.createRevision;
    this.version = fields.version;
    this.lease = fields.lease;
    this.valueLength = fields.valueLength;
    this.traceLength = fields.traceLength;
  }

  get deleted(): boolean {
    // The field `version` counts the puts since the key was created, as in etcd's KeyValue.
    return this.version === 0;
  }

  get bodyLength(): number {
    return this.name.length + this.valueLength + this.traceLength;
  }

  isSupersededAt(revision: number): boolean {
    return this.supersededAt !== 0 && this.supersededAt <= revision;
  }

  /**
   * Whether a compaction at `revision` removes this version: it does if no read at or after `revision` can
   * see it. A delete at exactly that revision is kept, because a watch may start there. Example: a key is
   * put at 2, deleted at 4 and put at 7. A compaction at 5 keeps [7], since the delete adds nothing. A
   * compaction at 4 keeps [4 deleted, 7].
   */
  isCompactedAt(revision: number): boolean {
    if (this.main > revision) return false;
    return this.isSupersededAt(revision) || (this.version === 0 && this.main < revision);
  }
}

const noValue = new Uint8Array(0);

/**
 * Builds the KeyValue of a version whose bytes start at the given offset in `body`. The key and value are not
 * copied.
 */
export function toKeyValue(version: Version, body: Uint8Array, offset: number): KeyValue {
  const { buffer } = body;
  const keyOffset = body.byteOffset + offset;
  const keyLength = version.name.length;
  const key = new Uint8Array(buffer, keyOffset, keyLength);
  const { valueLength, traceLength } = version;
  const value = valueLength === 0 ? noValue : new Uint8Array(buffer, keyOffset + keyLength, valueLength);
  const { createRevision, main: modRevision, lease } = version;
  const kv = { key, value, createRevision, modRevision, version: version.version, lease };
  if (traceLength === 0) return kv;
  const trace = Buffer.from(buffer, keyOffset + keyLength + valueLength, traceLength).toString('latin1');
  return { trace, ...kv };
}

export function withoutValue(kv: KeyValue): KeyValue {
  return { ...kv, value: noValue };
}

/**
 * Format of a version in snapshots and in LMDB, big-endian: f64 main, u32 sub, f64 createRevision, f64
 * version, i64 lease, u32 length of the key, u32 length of the value, u8 length of the trace context; then
 * the body. Positive doubles sort like their bytes, and are exact up to 2^53.
 */
export const recordHeaderBytes = 45;

export function recordBytes(version: Version): number {
  return recordHeaderBytes + version.bodyLength;
}

export function writeRecord(target: Buffer, offset: number, version: Version, body: Uint8Array): void {
  target.writeDoubleBE(version.main, offset);
  target.writeUInt32BE(version.sub, offset + 8);
  target.writeDoubleBE(version.createRevision, offset + 12);
  target.writeDoubleBE(version.version, offset + 20);
  if (version.lease === 0n) target.fill(0, offset + 28, offset + 36);
  else target.writeBigInt64BE(version.lease, offset + 28);
  target.writeUInt32BE(version.name.length, offset + 36);
  target.writeUInt32BE(version.valueLength, offset + 40);
  target.writeUInt8(version.traceLength, offset + 44);
  target.set(body, offset + recordHeaderBytes);
}

const noLease: LeaseId = 0n;

/** Throws RangeError if the record is too short. */
export function readRecord(record: Buffer): Version {
  const keyLength = record.readUInt32BE(36);
  const leaseLow = record.readUInt32BE(32);
  const leaseHigh = record.readUInt32BE(28);
  const version = new Version({
    name: record.toString('latin1', recordHeaderBytes, recordHeaderBytes + keyLength),
    main: record.readDoubleBE(0),
    sub: record.readUInt32BE(8),
    createRevision: record.readDoubleBE(12),
    version: record.readDoubleBE(20),
    lease: leaseLow === 0 && leaseHigh === 0 ? noLease : record.readBigInt64BE(28),
    valueLength: record.readUInt32BE(40),
    traceLength: record.readUInt8(44),
  });
  if (record.byteLength !== recordBytes(version)) throw new RangeError('a version of wrong length');
  return version;
}
