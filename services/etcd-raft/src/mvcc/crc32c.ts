/**
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4), eight bytes per step by lookup
 * tables. node:zlib only has CRC-32.
 */
const polynomialReflected = 0x82f63b78;

const tables = makeTables();

/**
 * Eight tables of 256 entries. Table t, which starts at index 256 t, has the CRC of each
 * byte followed by t zero bytes.
 */
function makeTables(): Int32Array {
  const entries = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte += 1) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit += 1)
      crc = (crc & 1) === 1 ? (crc >>> 1) ^ polynomialReflected : crc >>> 1;
    entries[byte] = crc;
  }
  for (let index = 256; index < entries.length; index += 1) {
    const previousCrc = entries[index - 256] ?? 0;
    entries[index] = (previousCrc >>> 8) ^ (entries[previousCrc & 0xff] ?? 0);
  }
  return entries;
}

/** Returns the unsigned CRC of `bytes`, continued from the CRC `seed`. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const t = tables;
  const end = bytes.byteLength;
  const view = new DataView(bytes.buffer, bytes.byteOffset, end);
  let crc = ~seed;
  let offset = 0;
  // The loop calls no helpers, because V8 would not inline them all.
  for (const lastOffset = end - 8; offset <= lastOffset; offset += 8) {
    const low = crc ^ view.getInt32(offset, true);
    const high = view.getInt32(offset + 4, true);
    crc =
      (t[1792 + (low & 0xff)] ?? 0) ^
      (t[1536 + ((low >>> 8) & 0xff)] ?? 0) ^
      (t[1280 + ((low >>> 16) & 0xff)] ?? 0) ^
      (t[1024 + (low >>> 24)] ?? 0) ^
      (t[768 + (high & 0xff)] ?? 0) ^
      (t[512 + ((high >>> 8) & 0xff)] ?? 0) ^
      (t[256 + ((high >>> 16) & 0xff)] ?? 0) ^
      (t[high >>> 24] ?? 0);
  }
  for (; offset < end; offset += 1) crc = (crc >>> 8) ^ (t[(crc ^ view.getUint8(offset)) & 0xff] ?? 0);
  return ~crc >>> 0;
}
