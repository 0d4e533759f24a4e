// The on-disk format of a block, the unit that is appended to a segment log: a binary prefix, a JSON head and
// a body.

import { crc32 } from 'node:zlib';

/**
 * The position up to which the lines from a source, such as a component, have been stored. `last` is the
 * number of the last stored line. Numbering restarts with each `run`, such as a new process of the source.
 */
export interface Cursor {
  readonly source: string;
  readonly run: number | string;
  readonly last: number;
}

export interface BlockHead {
  /** The earliest and the latest time in the block. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The cursor is written together with the data, so after a crash nothing is stored twice or skipped. */
  readonly cursor?: Cursor | undefined;
}

export interface Block<Head extends BlockHead> {
  readonly head: Head;
  readonly body: Buffer;
  /** The block's offset in its segment. `end` is the offset of the next block. */
  readonly start: number;
  readonly end: number;
}

/** The lengths of head and body, and the CRC-32 of both; each has 32 bits, little-endian. */
const prefixBytes = 12;

export function encodeBlock(head: BlockHead, body: Uint8Array): Uint8Array[] {
  const headJson = Buffer.from(JSON.stringify(head));
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeUInt32LE(headJson.length, 0);
  prefix.writeUInt32LE(body.length, 4);
  prefix.writeUInt32LE(checksum(headJson, body), 8);
  return [prefix, headJson, body];
}

/**
 * A cheap filter that runs before a block's checksum is verified and its head is parsed. It must tolerate
 * damaged data.
 */
export type BlockFilter = (data: Buffer, bodyOffset: number) => boolean;

/** Returns the wanted blocks of a segment, up to the first one that is incomplete or damaged. */
export function decodeBlocks<Head extends BlockHead>(
  segment: Uint8Array,
  isWanted?: BlockFilter,
): Block<Head>[] {
  const data = Buffer.from(segment.buffer, segment.byteOffset, segment.length);
  const blocks: Block<Head>[] = [];
  for (let start = 0, end = 0; start + prefixBytes <= data.length; start = end) {
    const bodyOffset = start + prefixBytes + data.readUInt32LE(start);
    end = bodyOffset + data.readUInt32LE(start + 4);
    if (end > data.length || bodyOffset === start + prefixBytes) break;
    if (isWanted?.(data, bodyOffset) === false) continue;
    if (crc32(data.subarray(start + prefixBytes, end)) !== data.readUInt32LE(start + 8)) break;
    const head = JSON.parse(data.toString('utf8', start + prefixBytes, bodyOffset));
    blocks.push({ head, body: data.subarray(bodyOffset, end), start, end });
  }
  return blocks;
}

function checksum(headJson: Uint8Array, body: Uint8Array): number {
  // zlib returns 0 for an empty buffer, whatever the previous value is.
  return body.length === 0 ? crc32(headJson) : crc32(body, crc32(headJson));
}

/** Parses a body that has a JSON object in each line. */
export function parseLines<T>(body: Uint8Array): T[] {
  const lines = Buffer.from(body.buffer, body.byteOffset, body.length).toString().split('\n');
  return lines.flatMap((line): T[] => (line === '' ? [] : [JSON.parse(line)]));
}
