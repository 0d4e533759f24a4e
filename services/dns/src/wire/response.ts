import {
  AUTHORITATIVE_ANSWER,
  DNSSEC_OK,
  encode,
  RECURSION_AVAILABLE,
  type Answer as ResourceRecord,
  TRUNCATED_RESPONSE,
} from 'dns-packet';
import { headerBytes, type Query, type Rcode, rcodes } from './query.js';

/** The content of a DNS response, which `writeResponse` encodes in the wire format. */
export interface Response {
  readonly rcode: Rcode;
  readonly isAuthoritative: boolean;
  readonly answers: readonly ResourceRecord[];
  readonly authorities: readonly ResourceRecord[];
  readonly additionals: readonly ResourceRecord[];
  /** Sets the TC (truncated) flag even if all records fit, because the list is known to be incomplete. */
  readonly isTruncated?: boolean;
}

/** Limit of a UDP response without EDNS (RFC 1035). */
const udpBytesMax = 512;
/** Limit of a UDP response with EDNS: a packet of this size is not fragmented. */
const ednsBytesMax = 1_232;
export const tcpBytesMax = 65_535;
const responseFlag = 0x8000;
/**
 * A pointer to an earlier name begins with two set bits, and has 14 bits for the position (RFC 1035, 4.1.4).
 */
const pointerFlag = 0xc000;
const pointerMax = 0x3fff;

/** The number of bytes that a response by UDP may have. */
export function udpLimit({ edns }: Query): number {
  return edns === undefined ? udpBytesMax : Math.min(ednsBytesMax, Math.max(udpBytesMax, edns.bytesMax));
}

/**
 * Writes the response to a query. If it would be longer than `bytesMax`, records are left out: additional
 * records are dropped silently, while a dropped answer or authority record sets the TC (truncated) flag.
 */
export function writeResponse(query: Query, response: Response, bytesMax: number): Buffer {
  const { id, flags, edns, questionBytes } = query;
  const optRecord = edns === undefined ? undefined : encodeOptRecord(response.rcode, edns.dnssecOk);
  const writer = new RecordWriter(questionBytes, bytesMax - (optRecord?.length ?? 0));
  const answerCount = writer.write(response.answers);
  const authorityCount = answerCount === response.answers.length ? writer.write(response.authorities) : 0;
  const isComplete = answerCount + authorityCount === response.answers.length + response.authorities.length;
  const additionalCount = isComplete ? writer.write(response.additionals) : 0;
  const authoritativeFlag = response.isAuthoritative ? AUTHORITATIVE_ANSWER : 0;
  const truncatedFlag = isComplete && response.isTruncated !== true ? 0 : TRUNCATED_RESPONSE;
  const headerFlags =
    responseFlag | flags | RECURSION_AVAILABLE | authoritativeFlag | truncatedFlag | (response.rcode & 15);
  const counts = [1, answerCount, authorityCount, additionalCount + (optRecord === undefined ? 0 : 1)];
  return Buffer.concat([
    encodeHeader(id, headerFlags, counts),
    ...writer.parts,
    ...(optRecord === undefined ? [] : [optRecord]),
  ]);
}

/** The response to a request that could not be read: only a header. */
export function writeError({ id, flags, rcode }: { id: number; flags: number; rcode: Rcode }): Buffer {
  return encodeHeader(id, responseFlag | flags | rcode, [0, 0, 0, 0]);
}

/** Returns the same query for another name. */
export function withQueryName(query: Query, name: string): Query {
  // The last four bytes of a question are its type and class.
  const bytes = Buffer.concat([encodeName(name), query.questionBytes.subarray(-4)]);
  return { ...query, questionBytes: bytes, question: { ...query.question, labels: name.split('.') } };
}

function encodeHeader(id: number, headerFlags: number, counts: readonly number[]): Buffer {
  const bytes = Buffer.alloc(headerBytes);
  for (const [index, value] of [id, headerFlags, ...counts].entries()) bytes.writeUInt16BE(value, 2 * index);
  return bytes;
}

/**
 * Returns the OPT record with the UDP size that this server accepts. It also carries the upper bits of the
 * status.
 */
function encodeOptRecord(rcode: Rcode, dnssecOk: boolean): Buffer {
  const optRecord = { udpPayloadSize: ednsBytesMax, extendedRcode: rcode >> 4, ednsVersion: 0, options: [] };
  const flags = dnssecOk ? DNSSEC_OK : 0;
  return encodeRecord({ type: 'OPT', name: '.', ...optRecord, flags, flag_do: dnssecOk });
}

/** Encodes a query for forwarding to an upstream server. */
export function writeQuery(id: number, { flags, questionBytes, edns }: Query): Buffer {
  const optRecord = edns === undefined ? [] : [encodeOptRecord(rcodes.noError, edns.dnssecOk)];
  return Buffer.concat([encodeHeader(id, flags, [1, 0, 0, optRecord.length]), questionBytes, ...optRecord]);
}

/**
 * Encodes a single record without a header. Its owner name is replaced by the root name, which takes one
 * byte.
 */
function encodeRecord(record: ResourceRecord): Buffer {
  return encode({ type: 'response', answers: [{ ...record, name: '.' }] }).subarray(headerBytes);
}

/**
 * Adds records as long as there is room. An owner name that was written before is replaced by a pointer to
 * it.
 */
class RecordWriter {
  readonly parts: Uint8Array[] = [];
  readonly #offsetsByName = new Map<string, number>();
  readonly #bytesMax: number;
  #bytesWritten = headerBytes;

  constructor(question: Uint8Array, bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#indexName(Buffer.from(question.subarray(0, -4)), this.#bytesWritten);
    this.#add([question]);
  }

  /** Returns the number of records that there was room for. */
  write(records: readonly ResourceRecord[]): number {
    for (const [index, record] of records.entries()) if (!this.#writeRecord(record)) return index;
    return records.length;
  }

  #writeRecord(record: ResourceRecord): boolean {
    const owner = this.#encodeOwnerName(record.name);
    const recordBody = encodeRecord(record).subarray(1);
    if (this.#bytesWritten + owner.length + recordBody.length > this.#bytesMax) return false;
    this.#indexName(owner, this.#bytesWritten);
    // The type, class, TTL and length take 10 bytes. In SRV records, three numbers precede the name.
    if (record.type === 'CNAME')
      this.#indexName(recordBody.subarray(10), this.#bytesWritten + owner.length + 10);
    if (record.type === 'SRV')
      this.#indexName(recordBody.subarray(16), this.#bytesWritten + owner.length + 16);
    this.#add([owner, recordBody]);
    return true;
  }

  #encodeOwnerName(name: string): Buffer {
    const position = this.#offsetsByName.get(name.toLowerCase());
    if (position === undefined) return encodeName(name);
    const pointer = Buffer.alloc(2);
    pointer.writeUInt16BE(pointerFlag | position);
    return pointer;
  }

  /** Remembers where a name and each of its suffixes begins. */
  #indexName(name: Buffer, position: number): void {
    const labels: { readonly label: string; readonly position: number }[] = [];
    for (let offset = 0; ; ) {
      const length = name[offset] ?? 0;
      if (length === 0 || length >= 64) break;
      labels.push({
        label: name.toString('latin1', offset + 1, offset + 1 + length),
        position: position + offset,
      });
      offset += 1 + length;
    }
    let suffix = '';
    for (const { label, position: start } of labels.toReversed()) {
      suffix = suffix === '' ? label.toLowerCase() : `${label.toLowerCase()}.${suffix}`;
      if (start <= pointerMax && !this.#offsetsByName.has(suffix)) this.#offsetsByName.set(suffix, start);
    }
  }

  #add(parts: readonly Uint8Array[]): void {
    this.parts.push(...parts);
    for (const { length } of parts) this.#bytesWritten += length;
  }
}

function encodeName(name: string): Buffer {
  return encode({ questions: [{ type: 'A', name }] }).subarray(headerBytes, -4);
}
