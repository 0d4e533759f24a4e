// Decides whether a crash can have left the invalid frame at the end of a log. README.md has the rules.

import { crc32 } from 'node:zlib';
import { headerAt, headerBytes } from './frames.js';

/** The smallest unit that a disk writes completely or not at all. Larger sectors are multiples of it. */
const sectorBytes = 512;
const crcPolynomial = 0xedb88320;
const crcBytes = 4;

export const isZero = (bytes: Uint8Array): boolean => bytes.every((byte) => byte === 0);

/**
 * Whether an interrupted write explains the invalid frame at `position` of the last segment. A frame is
 * written over zeros or at the end of the file, so each of its sectors is complete, blank or missing.
 */
export function isTornWrite(segment: Uint8Array, position: number): boolean {
  const isBlank = (offset: number) => {
    const sectorStart = offset - (offset % sectorBytes);
    return isZero(segment.subarray(Math.max(position, sectorStart), sectorStart + sectorBytes));
  };
  const start = position + headerBytes;
  const header = headerAt(segment, position);
  // The sectors of a header are never blank when complete: they have the magic number or the record's start.
  if (header === undefined) return start > segment.byteLength || isBlank(position) || isBlank(start - 1);
  const end = start + header.length;
  if (end > segment.byteLength) return true;
  // A later write has begun, so this one was synced.
  if (!isZero(segment.subarray(end))) return false;
  let firstBlank = Math.ceil(start / sectorBytes) * sectorBytes;
  while (firstBlank < end && !isBlank(firstBlank)) firstBlank += sectorBytes;
  if (firstBlank >= end) return false;
  // The blank sectors may be part of the data. The checksum shows whether they can be the cause.
  const mismatch = crc32(segment.subarray(start, end)) ^ header.crc;
  const tailBytes = end - firstBlank;
  if (tailBytes < crcBytes) return rewind(mismatch, 8 * tailBytes) >>> (8 * tailBytes) === 0;
  const flippedByte = findFlippedByte(mismatch, header.length);
  return flippedByte === undefined || isBlank(start + flippedByte);
}

/**
 * CRC-32 is linear. Running it backwards over `bits` bits turns a mismatch into the change that would cause
 * it, if that change begins so many bits before the end of the data.
 */
function rewind(mismatch: number, bits: number): number {
  let change = mismatch;
  for (let bit = 0; bit < bits; bit += 1)
    change = change < 0 ? ((change ^ crcPolynomial) << 1) | 1 : change << 1;
  return change;
}

/** Returns the offset of the byte in which one flipped bit causes the mismatch, if there is one. */
function findFlippedByte(mismatch: number, length: number): number | undefined {
  let change = mismatch;
  for (let offset = length - 1; offset >= 0; offset -= 1) {
    change = rewind(change, 8);
    if (change >>> 8 === 0 && (change & (change - 1)) === 0) return offset;
  }
  return undefined;
}
