import { crc32 } from 'node:zlib';

/** With 5,000 different tags in a segment, the false positive rate is about 1 in 800. */
const filterBits = 2 ** 17;
const probeCount = 3;

export function hashTag(tag: string): number {
  return crc32(tag);
}

/**
 * A 16 KiB Bloom filter of the tags, such as object names and trace ids, in one segment of a history log.
 * Searches use it to skip segments that cannot match.
 */
export class TagFilter {
  readonly #bytes = new Uint8Array(filterBits / 8);

  constructor(hashesByBlock: readonly (readonly number[])[]) {
    for (const hashes of hashesByBlock) for (const hash of hashes) this.#add(hash);
  }

  mayContain(hash: number): boolean {
    for (let probe = 0; probe < probeCount; probe += 1) {
      const bit = bitOf(hash, probe);
      if (((this.#bytes[bit >> 3] ?? 0) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  #add(hash: number): void {
    for (let probe = 0; probe < probeCount; probe += 1) {
      const bit = bitOf(hash, probe);
      this.#bytes[bit >> 3] = (this.#bytes[bit >> 3] ?? 0) | (1 << (bit & 7));
    }
  }
}

/** Derives several positions from one hash (Kirsch and Mitzenmacher, "Less hashing, same performance"). */
function bitOf(hash: number, probe: number): number {
  return (hash + probe * ((hash >>> 16) | 1)) % filterBits;
}
