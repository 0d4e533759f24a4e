import { ByteReader, ByteWriter } from '@kubelab/wire';
import { readHeader, requireFullyRead, writeHeader } from './codec.js';
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseId,
  LeaseLeasesResponse,
  LeaseTimeToLiveResponse,
} from './contract.js';

/**
 * The binary encoding of lease requests and responses. They travel in a message's payload, because the
 * message header in packages/wire cannot hold an int64 lease ID.
 */
export function encodeLeaseGrant({ id, ttl }: LeaseGrantRequest): Uint8Array {
  return new ByteWriter(24).bigUint(id).uint(ttl).finish();
}

export function decodeLeaseGrant(bytes: Uint8Array): LeaseGrantRequest {
  const reader = new ByteReader(bytes);
  return requireFullyRead(reader, { id: reader.bigUint(), ttl: reader.uint() });
}

export function encodeLeaseGrantResponse({ header, id, ttl }: LeaseGrantResponse): Uint8Array {
  const writer = new ByteWriter(96);
  writeHeader(writer, header);
  return writer.bigUint(id).uint(ttl).finish();
}

export function decodeLeaseGrantResponse(bytes: Uint8Array): LeaseGrantResponse {
  const reader = new ByteReader(bytes);
  return requireFullyRead(reader, { header: readHeader(reader), id: reader.bigUint(), ttl: reader.uint() });
}

/** `includeKeys` is only used by time-to-live requests. */
export function encodeLeaseId(id: LeaseId, includeKeys = false): Uint8Array {
  return new ByteWriter(16)
    .bigUint(id)
    .u8(includeKeys ? 1 : 0)
    .finish();
}

export function decodeLeaseId(bytes: Uint8Array): { readonly id: LeaseId; readonly keys: boolean } {
  const reader = new ByteReader(bytes);
  return requireFullyRead(reader, { id: reader.bigUint(), keys: reader.flags(1) === 1 });
}

/** An absent lease has ttl -1. Numbers are unsigned, so ttl + 1 is written. */
export function encodeTimeToLiveResponse(response: LeaseTimeToLiveResponse): Uint8Array {
  const writer = new ByteWriter(128);
  writeHeader(writer, response.header);
  writer
    .bigUint(response.id)
    .uint(response.ttl + 1)
    .uint(response.grantedTtl)
    .uint(response.keys.length);
  for (const key of response.keys) writer.bytes(key);
  return writer.finish();
}

export function decodeTimeToLiveResponse(bytes: Uint8Array): LeaseTimeToLiveResponse {
  const reader = new ByteReader(bytes);
  return requireFullyRead(reader, {
    header: readHeader(reader),
    id: reader.bigUint(),
    ttl: reader.uint() - 1,
    grantedTtl: reader.uint(),
    keys: Array.from({ length: reader.count() }, () => reader.bytes()),
  });
}

export function encodeLeasesResponse(response: LeaseLeasesResponse): Uint8Array {
  const writer = new ByteWriter(128);
  writeHeader(writer, response.header);
  writer.uint(response.ids.length);
  for (const id of response.ids) writer.bigUint(id);
  return writer.finish();
}

export function decodeLeasesResponse(bytes: Uint8Array): LeaseLeasesResponse {
  const reader = new ByteReader(bytes);
  return requireFullyRead(reader, {
    header: readHeader(reader),
    ids: Array.from({ length: reader.count() }, () => reader.bigUint()),
  });
}
