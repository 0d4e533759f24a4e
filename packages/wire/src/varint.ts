/**
 * Numbers in LEB128, the varints of protocol buffers: 7 bits per byte, the lowest first; all bytes but the
 * last have the highest bit set. ByteReader decodes them.
 */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let limit = 0x80; value >= limit; limit *= 0x80) bytes += 1;
  return bytes;
}

/** Writes a whole number from 0 to 2^53 at a position, and returns the next position. */
export function writeVarint(target: Uint8Array, start: number, value: number): number {
  let offset = start;
  let remainingBits = value;
  // Divides until the rest fits into 32 bits. From there on, the faster shifts work.
  for (; remainingBits > 0xffff_ffff; offset += 1) {
    target[offset] = (remainingBits % 0x80) | 0x80;
    remainingBits = Math.floor(remainingBits / 0x80);
  }
  for (; remainingBits >= 0x80; offset += 1) {
    target[offset] = (remainingBits & 0x7f) | 0x80;
    remainingBits >>>= 7;
  }
  target[offset] = remainingBits;
  return offset + 1;
}

const maxSafe = BigInt(Number.MAX_SAFE_INTEGER);

export function bigVarintBytes(value: bigint): number {
  if (value <= maxSafe) return varintBytes(Number(value));
  // The lowest 49 bits fill seven bytes, and the remaining bits fit into a number.
  return 7 + varintBytes(Number(value >> 49n));
}

/** Like writeVarint(), for numbers from 0 to 2^64 - 1. */
export function writeBigVarint(target: Uint8Array, start: number, value: bigint): number {
  if (value <= maxSafe) return writeVarint(target, start, Number(value));
  let offset = start;
  let remainingBits = value;
  for (; remainingBits >= 0x80n; offset += 1) {
    target[offset] = Number(remainingBits & 0x7fn) | 0x80;
    remainingBits >>= 7n;
  }
  target[offset] = Number(remainingBits);
  return offset + 1;
}
