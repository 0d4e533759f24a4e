/** Most requests and short responses fit into a small buffer. */
const smallBytes = 2_048;
const largeBytes = 65_536;
/** The maximum number of idle buffers in each pool. */
const freeSmallMax = 1_024;
const freeLargeMax = 64;
const pools = { small: [] as Buffer[], large: [] as Buffer[] };
/** The number of buffers in use. When it drops to 0, both pools are emptied to free memory. */
let inUseCount = 0;

/**
 * A stream's reusable read buffer. It starts small, grows when a read fills it, and shrinks again after a
 * short read.
 */
export class ReadBuffer {
  bytes: Buffer = takeFromPool(pools.small, smallBytes);

  constructor() {
    inUseCount += 1;
  }

  /** Chooses the buffer for the next read, when `bytesRead` bytes have been read and used. */
  resizeForNextRead(bytesRead: number): Buffer {
    const { length } = this.bytes;
    if (length === smallBytes && bytesRead === length) this.#replace(takeFromPool(pools.large, largeBytes));
    else if (length === largeBytes && bytesRead < smallBytes)
      this.#replace(takeFromPool(pools.small, smallBytes));
    return this.bytes;
  }

  /**
   * Returns the buffer to its pool. Call this once. If `isInUse`, the bytes may still be read, so the buffer
   * is not reused.
   */
  release({ isInUse }: { readonly isInUse: boolean }): void {
    if (!isInUse) returnToPool(this.bytes);
    inUseCount -= 1;
    if (inUseCount > 0) return;
    pools.small = [];
    pools.large = [];
  }

  #replace(bytes: Buffer): void {
    returnToPool(this.bytes);
    this.bytes = bytes;
  }
}

function takeFromPool(pool: Buffer[], length: number): Buffer {
  return pool.pop() ?? Buffer.allocUnsafeSlow(length);
}

function returnToPool(bytes: Buffer): void {
  const [pool, poolSizeMax] =
    bytes.length === smallBytes ? [pools.small, freeSmallMax] : [pools.large, freeLargeMax];
  if (pool.length < poolSizeMax) pool.push(bytes);
}
