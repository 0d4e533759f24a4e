import type { Random } from '../world.js';

/** The letters and digits of nanoid's alphabet. */
const idAlphabet = 'useandom26T198340PX75pxJACKVERYMINDBUSHWOLFGQZbfghjklqvwyzrict';

/**
 * The deterministic random number generator of simulations. It uses sfc32 (from Chris Doty-Humphrey's
 * PractRand), which is small and fast, but not cryptographically secure.
 */
export class SeededRandom implements Random {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;

  /**
   * `streamName` derives independent generators from one seed: the numbers that one host
   * draws do not affect another host.
   */
  constructor(seed: number, streamName: string) {
    // Hashes the stream's name with FNV-1a.
    let hash = 0x811c9dc5 ^ seed;
    for (const byte of new TextEncoder().encode(streamName)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
    this.#a = seed >>> 0;
    this.#b = hash;
    this.#c = (seed / 2 ** 32) >>> 0;
    // Discards the first outputs, to mix the seed into the state.
    for (let round = 0; round < 15; round += 1) this.#nextUint32();
  }

  #nextUint32(): number {
    const output = (this.#a + this.#b + this.#counter) >>> 0;
    this.#counter = (this.#counter + 1) >>> 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) >>> 0;
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) >>> 0;
    this.#c = (this.#c + output) >>> 0;
    return output;
  }

  next(): number {
    return this.#nextUint32() / 2 ** 32;
  }

  int(maxExclusive: number): number {
    return Math.floor(this.next() * maxExclusive);
  }

  bytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => this.#nextUint32() & 0xff);
  }

  uuid(): string {
    const bytes = this.bytes(16);
    // Sets the version (4) and variant bits of a UUID.
    bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
    bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
    return Buffer.from(bytes)
      .toString('hex')
      .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
  }

  id(size = 21): string {
    return Array.from({ length: size }, () => idAlphabet[this.int(idAlphabet.length)] ?? 'x').join('');
  }
}
