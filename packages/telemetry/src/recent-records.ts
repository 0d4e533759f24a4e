import type { PackRecords } from './contract.js';

/** The minimum number of records in a pack, because smaller batches compress poorly. */
const packedCountMin = 128;

/** A compressed batch of older records. */
interface Pack<T> {
  readonly unpack: (searchText: string) => T[];
  readonly count: number;
  /** The size of its records before they were packed. */
  readonly bytes: number;
}

/**
 * Keeps the latest records, up to a number and a total size. Beyond either limit the oldest are dropped. The
 * size is an estimate that the caller passes with each record.
 */
export class RecentRecords<T> {
  readonly #countMax: number;
  readonly #bytesMax: number;
  /** A ring: `#count` records from `#oldestIndex` on. */
  readonly #ring: (T | undefined)[] = [];
  /** The size of each record in the ring. */
  readonly #sizes: number[] = [];
  /** Compressed records that are older than all records in the ring, oldest first. */
  readonly #packs: Pack<T>[] = [];
  #oldestIndex = 0;
  #count = 0;
  #bytes = 0;

  constructor(limits: { readonly countMax: number; readonly bytesMax: number }) {
    this.#countMax = limits.countMax;
    this.#bytesMax = limits.bytesMax;
  }

  add(record: T, bytes: number): void {
    if (this.#count === this.#countMax) this.#dropOldest();
    const index = (this.#oldestIndex + this.#count) % this.#countMax;
    this.#ring[index] = record;
    this.#sizes[index] = bytes;
    this.#count += 1;
    this.#bytes += bytes;
    while (this.#bytes > this.#bytesMax && this.#count > 1) this.#dropOldest();
  }

  /** Oldest first. Records that do not contain the text `searchText` may be left out. */
  all(searchText = ''): T[] {
    this.#dropOldPacks();
    const olderRecords = this.#packs.flatMap(({ unpack }) => unpack(searchText));
    return [...olderRecords, ...this.#ringRecords()].slice(-this.#countMax);
  }

  /**
   * Moves the ring's records into a compressed pack. A timer calls this method, so that add() never pays for
   * compression.
   */
  pack(packRecords: PackRecords): void {
    if (this.#count < packedCountMin) return;
    this.#packs.push({ unpack: packRecords(this.#ringRecords()), count: this.#count, bytes: this.#bytes });
    this.#ring.length = 0;
    this.#sizes.length = 0;
    this.#oldestIndex = 0;
    this.#count = 0;
    this.#bytes = 0;
    this.#dropOldPacks();
  }

  /** Drops the packs for which newer records leave no room under the count or size limit. */
  #dropOldPacks(): void {
    let [count, bytes] = [this.#count, this.#bytes];
    let packsToKeep = 0;
    for (const pack of this.#packs.toReversed()) {
      if (count >= this.#countMax || bytes >= this.#bytesMax) break;
      count += pack.count;
      bytes += pack.bytes;
      packsToKeep += 1;
    }
    this.#packs.splice(0, this.#packs.length - packsToKeep);
  }

  #ringRecords(): T[] {
    const records: T[] = [];
    for (let index = 0; index < this.#count; index += 1) {
      const record = this.#ring[(this.#oldestIndex + index) % this.#countMax];
      if (record !== undefined) records.push(record);
    }
    return records;
  }

  #dropOldest(): void {
    if (this.#packs.length > 0) this.#packs.length = 0;
    this.#bytes -= this.#sizes[this.#oldestIndex] ?? 0;
    this.#ring[this.#oldestIndex] = undefined;
    this.#oldestIndex = (this.#oldestIndex + 1) % this.#countMax;
    this.#count -= 1;
  }
}
