import { randomBytes, randomFillSync, randomInt, randomUUID } from 'node:crypto';
import { nanoid } from 'nanoid';
import type { Random } from '../world.js';

/**
 * A call of the system's generator takes some microseconds, and every request needs a trace id. So random
 * bytes are drawn in advance, as crypto.randomUUID() does. Each byte is returned once and then erased.
 */
const bytePool = new Uint8Array(4_096);
const pooledLengthMax = 64;
let usedBytes = bytePool.length;

function takeRandomBytes(length: number): Uint8Array {
  if (length > pooledLengthMax) return new Uint8Array(randomBytes(length));
  if (usedBytes + length > bytePool.length) {
    randomFillSync(bytePool);
    usedBytes = 0;
  }
  const result = bytePool.slice(usedBytes, usedBytes + length);
  bytePool.fill(0, usedBytes, usedBytes + length);
  usedBytes += length;
  return result;
}

export const realRandom: Random = {
  next: () => Math.random(),
  int: (maxExclusive) => randomInt(maxExclusive),
  bytes: takeRandomBytes,
  uuid: () => randomUUID(),
  id: (size) => nanoid(size),
};
