// Encodes and decodes the entries of the `key` bucket in an etcd snapshot. Each entry is one version of a
// key: its bbolt key is the revision, and its value is an mvccpb.KeyValue.

import { varintBytes } from '@kubelab/wire';
import * as protobuf from '@kubelab/wire/protobuf';
import {
  keyValueSize,
  lengthPrefixedSize,
  type RevisionKey,
  revisionBytes,
  revisionSeparator,
  tombstoneBytes,
  tombstoneMark,
  writeField,
  writeKeyValue,
  writeRevisionKey,
} from '../mvcc/key-value.js';
import { Version } from '../mvcc/version.js';
import { BoltError } from './format.js';

/** kubelab stores the tracing context of each write in this additional protobuf field, which etcd ignores. */
const traceField = 1001;
/** The protobuf tag of `traceField`, with wire type 2 (length-delimited). */
const traceTag = traceField * 8 + 2;

const keyValueCodec = protobuf.message({
  key: protobuf.bytes(1),
  createRevision: protobuf.int(2),
  version: protobuf.int(4),
  value: protobuf.bytes(5),
  lease: protobuf.int64(6),
  trace: protobuf.bytes(traceField),
});

export function encodeRevisionKey(main: number): Buffer {
  const key = Buffer.alloc(revisionBytes);
  writeRevisionKey(key, 0, { main, sub: 0, deleted: false });
  return key;
}

export function readRevisionKey(key: Buffer): RevisionKey {
  const deleted = key.byteLength === tombstoneBytes && key[revisionBytes] === tombstoneMark;
  // A revision key consists of the main revision (8 bytes), a separator, the sub-revision (8 bytes) and, for
  // a deletion, a tombstone mark.
  const main = key.byteLength < revisionBytes ? -1 : Number(key.readBigUInt64BE(0));
  const sub = key.byteLength < revisionBytes ? -1 : Number(key.readBigUInt64BE(9));
  const isValid = Number.isSafeInteger(main) && main > 0 && sub >= 0 && sub <= 0xffff_ffff;
  if (!isValid || (key.byteLength !== revisionBytes && !deleted) || key[8] !== revisionSeparator)
    throw new BoltError(`no revision: ${key.toString('hex')}`);
  return { main, sub, deleted };
}

export function tracedKeyValueBytes(version: Version): number {
  const { traceLength } = version;
  const traceBytes = traceLength === 0 ? 0 : varintBytes(traceTag) + lengthPrefixedSize(traceLength);
  return keyValueSize(version) + traceBytes;
}

/** `body` is the concatenation of key, value and trace context. */
export function writeTracedKeyValue(target: Buffer, start: number, version: Version, body: Uint8Array): void {
  const traceOffset = writeKeyValue(target, start, version, body);
  const { bodyLength, traceLength } = version;
  if (traceLength > 0)
    writeField(target, traceOffset, traceTag, body.subarray(bodyLength - traceLength, bodyLength));
}

/**
 * Decodes a version of a key. `parts` holds the key, value and trace context, which share memory with
 * `value`.
 */
export function readVersion(
  key: Buffer,
  value: Buffer,
): { readonly version: Version; readonly parts: readonly Uint8Array[] } {
  const { main, sub, deleted } = readRevisionKey(key);
  const kv = keyValueCodec.decode(value);
  if (!deleted && kv.version < 1) throw new BoltError(`revision ${main}.${sub} has no version of its key`);
  const fields = deleted ? { ...kv, createRevision: 0, version: 0, lease: 0n, value: new Uint8Array(0) } : kv;
  const name = Buffer.from(kv.key.buffer, kv.key.byteOffset, kv.key.byteLength).toString('latin1');
  const trace = kv.trace.byteLength > 255 ? new Uint8Array(0) : kv.trace;
  const version = new Version({
    name,
    main,
    sub,
    createRevision: fields.createRevision,
    version: fields.version,
    lease: fields.lease,
    valueLength: fields.value.byteLength,
    traceLength: trace.byteLength,
  });
  return { version, parts: [kv.key, fields.value, trace] };
}
