import { headerBytes, type Query } from './query.js';

/**
 * A response from another server, as it was received. It is forwarded without re-encoding, so that records of
 * any type survive; only the id, the letter case of the question and the TTLs are replaced.
 */
export interface UpstreamResponse {
  readonly message: Buffer;
  readonly rcode: number;
  readonly isTruncated: boolean;
  /** The positions of the records' TTLs in the message. */
  readonly ttlOffsets: readonly number[];
  /** The shortest TTL, in seconds. Undefined without records. */
  readonly ttlSeconds: number | undefined;
}

const optRecordType = 41;
const pointerBits = 0xc0;

/**
 * Reads a response to `query`, which was sent with `id`. Returns undefined if the id or the question differs,
 * or the message is damaged.
 */
export function readUpstreamResponse(
  message: Buffer,
  id: number,
  { questionBytes }: Query,
): UpstreamResponse | undefined {
  const questionEnd = headerBytes + questionBytes.length;
  if (message.length < questionEnd || message.readUInt16BE(0) !== id) return undefined;
  const flags = message.readUInt16BE(2);
  // Require the response (QR) flag and exactly one question.
  if ((flags & 0x8000) === 0 || message.readUInt16BE(4) !== 1) return undefined;
  const sentQuestion = Buffer.from(questionBytes).toString('latin1').toLowerCase();
  if (message.toString('latin1', headerBytes, questionEnd).toLowerCase() !== sentQuestion) return undefined;
  const ttlOffsets: number[] = [];
  let ttlSeconds: number | undefined;
  let offset = questionEnd;
  // These header offsets hold the numbers of answer, authority and additional records.
  const recordCount = [6, 8, 10].reduce((sum, position) => sum + message.readUInt16BE(position), 0);
  for (let recordIndex = 0; recordIndex < recordCount; recordIndex += 1) {
    // Ten fixed bytes follow a record's name: type (2), class (2), TTL (4) and data length (2).
    const fieldsOffset = findNameEnd(message, offset);
    if (fieldsOffset === undefined || fieldsOffset + 10 > message.length) return undefined;
    if (message.readUInt16BE(fieldsOffset) !== optRecordType) {
      ttlOffsets.push(fieldsOffset + 4);
      ttlSeconds = Math.min(ttlSeconds ?? Number.POSITIVE_INFINITY, message.readUInt32BE(fieldsOffset + 4));
    }
    offset = fieldsOffset + 10 + message.readUInt16BE(fieldsOffset + 8);
  }
  if (offset > message.length) return undefined;
  return { message, rcode: flags & 15, isTruncated: (flags & 0x0200) !== 0, ttlOffsets, ttlSeconds };
}

function findNameEnd(message: Buffer, start: number): number | undefined {
  for (let offset = start; ; ) {
    const length = message[offset];
    if (length === undefined) return undefined;
    if (length === 0) return offset + 1;
    if (length >= pointerBits) return offset + 2;
    offset += 1 + length;
  }
}

/** Adapts an upstream response to `query`. `ageSeconds` is the time since it was received. */
export function adaptResponse(
  { message, ttlOffsets }: UpstreamResponse,
  query: Query,
  ageSeconds: number,
): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(query.id, 0);
  copy.set(query.questionBytes, headerBytes);
  if (ageSeconds > 0)
    for (const offset of ttlOffsets)
      copy.writeUInt32BE(Math.max(0, copy.readUInt32BE(offset) - ageSeconds), offset);
  return copy;
}
