// Replaces node:zlib in the browser bundle.

import * as fflate from 'fflate';

const withBuffers = (convert: (data: Uint8Array) => Uint8Array) => (data: string | Uint8Array) =>
  Buffer.from(convert(typeof data === 'string' ? Buffer.from(data) : data));

/** In the browser, compressed data is only kept in memory, so speed matters more than size. */
const fastestOptions = { level: 1, mem: 0 } as const;

export const deflateRawSync = withBuffers((data) => fflate.deflateSync(data, fastestOptions));
export const inflateRawSync = withBuffers(fflate.inflateSync);
export const deflateSync = withBuffers((data) => fflate.zlibSync(data, fastestOptions));
export const inflateSync = withBuffers(fflate.unzlibSync);

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

export function crc32(data: string | Uint8Array, previousCrc = 0): number {
  const bytes = typeof data === 'string' ? Buffer.from(data) : data;
  let crc = ~previousCrc;
  for (let at = 0; at < bytes.length; at += 1)
    crc = (crcTable[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0) ^ (crc >>> 8);
  return ~crc >>> 0;
}
