import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { PackRecords } from '@kubelab/telemetry';

/** The smallest chunk that zlib accepts. */
const chunkBytesMin = 64;

/**
 * Compressed bytes, for data that is kept for minutes and seldom read. Object versions, Events and spans are
 * highly repetitive, so they compress to about a tenth.
 */
export class PackedBytes {
  /**
   * The compressed data, stored as a Latin-1 string. The Buffer that zlib returns would keep a larger buffer
   * in memory.
   */
  readonly #packedData: string;
  readonly #unpackedLength: number;
  #unpackedCache: WeakRef<Buffer> | undefined;

  constructor(bytes: Uint8Array | string) {
    this.#unpackedLength = Buffer.byteLength(bytes);
    this.#packedData = deflateRawSync(bytes, { level: 1 }).toString('latin1');
  }

  get packedLength(): number {
    return this.#packedData.length;
  }

  /**
   * Decompresses the data. The result is cached until the next full garbage collection, so callers must not
   * modify it.
   */
  unpack(): Buffer {
    const cachedBytes = this.#unpackedCache?.deref();
    if (cachedBytes !== undefined) return cachedBytes;
    // If the chunk is larger than the output, zlib needs only one buffer. Its usual small chunks would
    // fragment malloc's heap.
    const chunkSize = this.#unpackedLength + chunkBytesMin;
    const bytes = inflateRawSync(Buffer.from(this.#packedData, 'latin1'), { chunkSize });
    this.#unpackedCache = new WeakRef(bytes);
    return bytes;
  }
}

/**
 * Compresses records as JSON. The returned function restores them if the JSON contains `searchText`, and
 * otherwise returns an empty list.
 */
export const packRecords: PackRecords = (records) => {
  const packed = new PackedBytes(JSON.stringify(records));
  return (searchText) => {
    const json = packed.unpack();
    return json.includes(searchText) ? JSON.parse(json.toString()) : [];
  };
};
