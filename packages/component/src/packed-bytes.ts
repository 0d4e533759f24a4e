import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { PackRecords } from '@kubelab/telemetry';

/** The smallest chunk that zlib accepts. */
const chunkBytesMin = 64;

/**
 * Compressed bytes, for data that is kept for minutes and seldom read. Versions of objects, Events and spans
 * repeat each other, so they shrink to about a tenth.
 */
export class PackedBytes {
  /** A string has its exact size, whereas zlib's result keeps a larger buffer in memory. */
  readonly #packed: string;
  readonly #length: number;
  #unpacked: WeakRef<Buffer> | undefined;

  constructor(bytes: Uint8Array | string) {
    this.#length = Buffer.byteLength(bytes);
    this.#packed = deflateRawSync(bytes, { level: 1 }).toString('latin1');
  }

  get packedLength(): number {
    return this.#packed.length;
  }

  /** Readers share the result until the next full garbage collection, so they must not change it. */
  unpack(): Buffer {
    const known = this.#unpacked?.deref();
    if (known !== undefined) return known;
    // With room to spare, zlib needs only one buffer. Its usual small chunks would fragment malloc's heap.
    const chunkSize = this.#length + chunkBytesMin;
    const bytes = inflateRawSync(Buffer.from(this.#packed, 'latin1'), { chunkSize });
    this.#unpacked = new WeakRef(bytes);
    return bytes;
  }
}

export const packRecords: PackRecords = (records) => {
  const packed = new PackedBytes(JSON.stringify(records));
  return (searchText) => {
    const json = packed.unpack();
    return json.includes(searchText) ? JSON.parse(json.toString()) : [];
  };
};
