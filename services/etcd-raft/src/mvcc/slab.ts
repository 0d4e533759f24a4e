// A slab allocator for the MVCC store. It holds the body of each key version: the bytes of its key, value and
// trace context.

import { PackedBytes } from '@kubelab/component';

/**
 * Slabs grow from `slabBytesMin` to `slabBytesMax`, so that small stores, of which a simulation has many,
 * need little memory.
 */
const slabBytesMin = 4 * 1024;
const slabBytesMax = 1024 * 1024;
/** A larger body gets a slab of its own, so that at most a quarter of a slab stays unused. */
const sharedBodyBytesMax = slabBytesMax / 4;
/**
 * If all slabs together exceed this size, none is compressed, because scattered reads would have to
 * decompress too much data.
 */
const compressibleBytesMax = 64 * slabBytesMax;

/**
 * A block of memory that contains the bodies of many versions. It is written once and never overwritten, so a
 * view of it stays valid as long as it is used. A Uint8Array per value would cost about 300 additional bytes
 * each, and the garbage collector would have to track every one.
 */
export class Slab {
  readonly size: number;
  usedBytes = 0;
  /** The part of `usedBytes` that versions still refer to. */
  liveBytes = 0;
  #content: Uint8Array | PackedBytes;
  #mayCompress: boolean;
  /**
   * The decompressed copy. It is held while the slab is read, so that it is not garbage collected and
   * decompressed again and again.
   */
  #decompressed: Uint8Array | undefined;
  #wasRead = false;

  constructor(size: number) {
    this.size = size;
    this.#content = Buffer.allocUnsafeSlow(size);
    this.#mayCompress = size > sharedBodyBytesMax;
  }

  get bytes(): Uint8Array {
    this.#wasRead = true;
    if (!(this.#content instanceof PackedBytes)) return this.#content;
    this.#decompressed ??= this.#content.unpack();
    return this.#decompressed;
  }

  /**
   * Returns whether the slab has not been read since the last call. If so, its decompressed copy is released.
   */
  releaseIfCold(): boolean {
    const isCold = !this.#wasRead;
    this.#wasRead = false;
    if (isCold) this.#decompressed = undefined;
    return isCold;
  }

  /**
   * Compresses a full slab, and uses the result if it is at most half the size. Returns whether compression
   * was attempted: false if the slab is small, or if compression was already tried.
   */
  compress(): boolean {
    if (!this.#mayCompress) return false;
    this.#mayCompress = false;
    const packed = new PackedBytes(this.bytes.subarray(0, this.usedBytes));
    if (2 * packed.packedLength <= this.size) this.#content = packed;
    return true;
  }
}

export interface BodyLocation {
  slab: Slab | undefined;
  /** Offset of the body in the slab. */
  offset: number;
  readonly bodyLength: number;
}

/**
 * Stores bodies in memory. Memory is freed by whole slabs: when they are empty, or after
 * the remaining bodies were moved.
 */
export class Arena {
  readonly #slabs = new Set<Slab>();
  #currentSlab: Slab | undefined;
  #bytes = 0;
  #liveBytes = 0;

  /** Size of all slabs, as if none were compressed. */
  get bytes(): number {
    return this.#bytes;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** Copies the parts into a slab and stores their position in `location`. */
  place(location: BodyLocation, parts: readonly Uint8Array[]): void {
    const { bodyLength } = location;
    const slab = this.#findOrAllocateSlab(bodyLength);
    location.slab = slab;
    location.offset = slab.usedBytes;
    let offset = slab.usedBytes;
    for (const part of parts) {
      slab.bytes.set(part, offset);
      offset += part.byteLength;
    }
    slab.usedBytes = offset;
    slab.liveBytes += bodyLength;
    this.#liveBytes += bodyLength;
  }

  /** Marks the bytes of a body as unused. The slab is freed if nothing else is in it. */
  free(slab: Slab, bytes: number): void {
    slab.liveBytes -= bytes;
    this.#liveBytes -= bytes;
    if (slab.liveBytes === 0 && slab !== this.#currentSlab) this.#releaseSlab(slab);
  }

  /**
   * Whether less than half of the slab is in use, so that moving its remaining bodies costs less memory than
   * it frees.
   */
  isSparse(slab: Slab): boolean {
    return slab !== this.#currentSlab && slab.liveBytes * 2 < slab.size;
  }

  get hasSparseSlabs(): boolean {
    for (const slab of this.#slabs) if (this.isSparse(slab)) return true;
    return false;
  }

  /** Moves a body out of a sparse slab. */
  move(location: BodyLocation): void {
    const { slab, offset, bodyLength } = location;
    if (slab === undefined || !this.isSparse(slab)) return;
    this.place(location, [slab.bytes.subarray(offset, offset + bodyLength)]);
    this.free(slab, bodyLength);
  }

  /** Compresses a full slab that was not read since the last call. Returns false if there is none. */
  compressNext(): boolean {
    const coldSlabs = [...this.#slabs].filter((slab) => slab.releaseIfCold() && slab !== this.#currentSlab);
    return this.#bytes <= compressibleBytesMax && coldSlabs.some((slab) => slab.compress());
  }

  clear(): void {
    this.#slabs.clear();
    this.#currentSlab = undefined;
    this.#bytes = 0;
    this.#liveBytes = 0;
  }

  #findOrAllocateSlab(bytes: number): Slab {
    const currentSlab = this.#currentSlab;
    if (currentSlab !== undefined && currentSlab.usedBytes + bytes <= currentSlab.size) return currentSlab;
    if (bytes > sharedBodyBytesMax) return this.#allocateSlab(bytes);
    const nextSize = Math.max(slabBytesMin, 2 * (currentSlab?.size ?? 0), 2 * bytes);
    this.#currentSlab = this.#allocateSlab(Math.min(slabBytesMax, nextSize));
    if (currentSlab !== undefined && currentSlab.liveBytes === 0) this.#releaseSlab(currentSlab);
    return this.#currentSlab;
  }

  #allocateSlab(bytes: number): Slab {
    const slab = new Slab(bytes);
    this.#slabs.add(slab);
    this.#bytes += bytes;
    return slab;
  }

  #releaseSlab(slab: Slab): void {
    if (this.#slabs.delete(slab)) this.#bytes -= slab.size;
  }
}
