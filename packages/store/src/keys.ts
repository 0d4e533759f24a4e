import type { Key } from './contract.js';

/**
 * Returns the end of the range of all keys with this prefix. If no larger key exists, returns [0], which
 * means everything from the prefix on.
 */
export function prefixEnd(prefix: Key): Key {
  for (let index = prefix.byteLength - 1; index >= 0; index -= 1) {
    const byte = prefix[index] ?? 0xff;
    if (byte === 0xff) continue;
    // Copy explicitly: slice() of a Buffer would share its memory and change the prefix.
    const endKey = new Uint8Array(prefix.subarray(0, index + 1));
    endKey[index] = byte + 1;
    return endKey;
  }
  return new Uint8Array([0]);
}

/** Compares keys byte by byte, which is the store's order. */
export function compareKeys(a: Key, b: Key): number {
  return Buffer.compare(a, b);
}

/** Whether the key is in [key, rangeEnd), as defined by KeyRange. */
export function inRange(
  key: Key,
  range: { readonly key: Key; readonly rangeEnd?: Key | undefined },
): boolean {
  const { rangeEnd } = range;
  if (rangeEnd === undefined || rangeEnd.byteLength === 0) return compareKeys(key, range.key) === 0;
  if (compareKeys(key, range.key) < 0) return false;
  return isUnbounded(rangeEnd) || compareKeys(key, rangeEnd) < 0;
}

/** rangeEnd [0] means "up to the last key". */
export function isUnbounded(rangeEnd: Key): boolean {
  return rangeEnd.byteLength === 1 && rangeEnd[0] === 0;
}
