import { CHECKING_DISABLED, decode, type OptAnswer, RECURSION_DESIRED } from 'dns-packet';
import type { Question } from '../zone/answer.js';

/** A parsed DNS query, with the fields that are needed to write its response. */
export interface Query {
  readonly id: number;
  /** The flags of the request that its response repeats. */
  readonly flags: number;
  readonly question: Question;
  /**
   * The question section as the client sent it. The response echoes these bytes, which preserves the case of
   * the name.
   */
  readonly questionBytes: Uint8Array;
  /** Undefined without EDNS (RFC 6891). */
  readonly edns: Edns | undefined;
}

export interface Edns {
  /** The size of responses that the client accepts by UDP. */
  readonly bytesMax: number;
  readonly version: number;
  /** The DO flag: the client accepts DNSSEC records. */
  readonly dnssecOk: boolean;
}

/** Status codes (RFC 1035, RFC 6891). */
export const rcodes = {
  noError: 0,
  formatError: 1,
  serverFailure: 2,
  nameError: 3,
  notImplemented: 4,
  refused: 5,
  badVersion: 16,
} as const;
export type Rcode = (typeof rcodes)[keyof typeof rcodes];

/**
 * The result of `readQuery`. A malformed or unsupported request is `broken`, and gets an error response with
 * `rcode`.
 */
export type ParsedRequest =
  | { readonly kind: 'query'; readonly query: Query }
  | { readonly kind: 'broken'; readonly id: number; readonly flags: number; readonly rcode: Rcode };

export const headerBytes = 12;
const responseFlag = 0x8000;
const opcodeMask = 0x7800;
const classInternet = 1;
const labelLengthMax = 63;
/**
 * A query has one question, and additional records only for EDNS and signatures.
 * Requests with more records are rejected before they are decoded.
 */
const additionalsMax = 2;

/**
 * Parses a DNS request. Returns undefined for a packet that is not a request and must be ignored. Never
 * throws, and takes time in proportion to the request's length.
 */
export function readQuery(message: Buffer): ParsedRequest | undefined {
  if (message.length < headerBytes) return undefined;
  const id = message.readUInt16BE(0);
  const headerFlags = message.readUInt16BE(2);
  if ((headerFlags & responseFlag) !== 0) return undefined;
  const flags = headerFlags & (opcodeMask | RECURSION_DESIRED | CHECKING_DISABLED);
  const invalidRequest = (rcode: Rcode): ParsedRequest => ({ kind: 'broken', id, flags, rcode });
  if ((headerFlags & opcodeMask) !== 0) return invalidRequest(rcodes.notImplemented);
  const sectionCounts = [4, 6, 8, 10].map((offset) => message.readUInt16BE(offset));
  const [questions, answers, authorities, additionals = 0] = sectionCounts;
  if (questions !== 1 || answers !== 0 || authorities !== 0 || additionals > additionalsMax)
    return invalidRequest(rcodes.formatError);
  const labels = readLabels(message);
  if (labels === undefined) return invalidRequest(rcodes.formatError);
  const questionEnd = headerBytes + labels.reduce((bytes, label) => bytes + 1 + label.length, 1) + 4;
  const packet = tryDecode(message);
  const type = packet?.questions?.[0]?.type;
  if (packet === undefined || type === undefined) return invalidRequest(rcodes.formatError);
  if (message.readUInt16BE(questionEnd - 2) !== classInternet) return invalidRequest(rcodes.refused);
  const optRecord = packet.additionals?.find((record) => record.type === 'OPT');
  const edns = optRecord === undefined ? undefined : ednsOf(optRecord);
  return {
    kind: 'query',
    query: {
      id,
      flags,
      edns,
      question: { labels: labels.map((label) => label.toLowerCase()), type },
      questionBytes: message.subarray(headerBytes, questionEnd),
    },
  };
}

function ednsOf({ udpPayloadSize, ednsVersion, flag_do: dnssecOk }: OptAnswer): Edns {
  return { bytesMax: udpPayloadSize, version: ednsVersion, dnssecOk };
}

/**
 * The labels of the question's name, a character for each byte. Parsed here because dns-packet joins labels
 * with dots, which is ambiguous if a label contains one. Undefined if the name is incomplete, or compressed,
 * which the first name of a message cannot be.
 */
function readLabels(message: Buffer): string[] | undefined {
  const labels: string[] = [];
  let offset = headerBytes;
  for (;;) {
    const length = message[offset];
    if (length === undefined || length > labelLengthMax) return undefined;
    if (length === 0) return labels;
    labels.push(message.toString('latin1', offset + 1, offset + 1 + length));
    offset += 1 + length;
  }
}

function tryDecode(message: Buffer) {
  try {
    return decode(message);
  } catch {
    // dns-packet throws for a malformed packet. The client gets FORMERR.
    return undefined;
  }
}
