import type { LeaseId } from '@kubelab/store';
import { bigVarintBytes, varintBytes, writeBigVarint, writeVarint } from '@kubelab/wire';
import type { Version } from './version.js';

/**
 * This file encodes a key version as etcd stores it in the bbolt bucket `key`. The entry's key is the u64
 * main revision, '_' and the u64 sub revision, big-endian, followed by 't' for a delete. The value is the
 * protobuf message mvccpb.KeyValue, which for a delete has only the key. These functions write into the
 * caller's buffer to avoid allocations, because a store can have millions of versions.
 */
export const revisionBytes = 17;
export const tombstoneBytes = revisionBytes + 1;
export const revisionSeparator = 0x5f;
export const tombstoneMark = 0x74;

export interface RevisionKey {
  readonly main: number;
  readonly sub: number;
  readonly deleted: boolean;
}

export function revisionKeySize({ deleted }: RevisionKey): number {
  return deleted ? tombstoneBytes : revisionBytes;
}

export function writeRevisionKey(target: Buffer, offset: number, { main, sub, deleted }: RevisionKey): void {
  target.writeUInt32BE(Math.floor(main / 2 ** 32), offset);
  target.writeUInt32BE(main % 2 ** 32, offset + 4);
  target[offset + 8] = revisionSeparator;
  target.writeUInt32BE(0, offset + 9);
  target.writeUInt32BE(sub, offset + 13);
  if (deleted) target[offset + revisionBytes] = tombstoneMark;
}

/**
 * A tag is the field's number times 8, plus the wire type: 0 for a number, 2 for bytes. Each takes one byte.
 */
const fieldTags = {
  key: 0x0a,
  createRevision: 0x10,
  modRevision: 0x18,
  version: 0x20,
  value: 0x2a,
  lease: 0x30,
};

export function keyValueSize(version: Version): number {
  const { name, valueLength, createRevision, main, lease } = version;
  const keyBytes = 1 + lengthPrefixedSize(name.length);
  if (version.deleted) return keyBytes;
  // Each of the three numeric fields has a one-byte tag.
  const numberBytes = 3 + varintBytes(createRevision) + varintBytes(main) + varintBytes(version.version);
  const valueBytes = valueLength === 0 ? 0 : 1 + lengthPrefixedSize(valueLength);
  return keyBytes + numberBytes + valueBytes + (lease === 0n ? 0 : 1 + bigVarintBytes(toUnsigned(lease)));
}

/** `body` begins with the key, then the value. Returns the position after the message. */
export function writeKeyValue(target: Buffer, start: number, version: Version, body: Uint8Array): number {
  const { createRevision, main, valueLength, lease } = version;
  const keyLength = version.name.length;
  let offset = writeField(target, start, fieldTags.key, body.subarray(0, keyLength));
  if (version.deleted) return offset;
  offset = writeNumber(target, offset, fieldTags.createRevision, createRevision);
  offset = writeNumber(target, offset, fieldTags.modRevision, main);
  offset = writeNumber(target, offset, fieldTags.version, version.version);
  if (valueLength > 0)
    offset = writeField(target, offset, fieldTags.value, body.subarray(keyLength, keyLength + valueLength));
  if (lease === 0n) return offset;
  target[offset] = fieldTags.lease;
  return writeBigVarint(target, offset + 1, toUnsigned(lease));
}

/** The encoded size of a length prefix plus `length` bytes. */
export function lengthPrefixedSize(length: number): number {
  return varintBytes(length) + length;
}

/** Writes a field of bytes, whose tag may be longer than one byte. */
export function writeField(target: Buffer, start: number, tag: number, value: Uint8Array): number {
  const offset = writeVarint(target, writeVarint(target, start, tag), value.byteLength);
  target.set(value, offset);
  return offset + value.byteLength;
}

function writeNumber(target: Buffer, offset: number, tag: number, value: number): number {
  target[offset] = tag;
  return writeVarint(target, offset + 1, value);
}

function toUnsigned(lease: LeaseId): bigint {
  return BigInt.asUintN(64, lease);
}
