// Writes a bbolt database, the format of etcd snapshots, as a stream. `planBolt` computes the page layout,
// and `writeBolt` then produces the bytes.

import {
  bucketBytes,
  bucketFlag,
  elementBytes,
  pageBytes,
  pageHeaderBytes,
  pageKinds,
  writeMeta,
  writePageHeader,
  writeUint64,
} from './format.js';
import {
  type BoltBucket,
  type BucketLayout,
  BucketPlanner,
  countPages,
  type EntryBatch,
  LeafPacker,
} from './layout.js';

const chunkBytes = 64 * pageBytes;
/** Pages 0 and 1 are the meta pages, and page 2 is the freelist. */
const reservedPages = 3;

interface PlannedBucket extends BucketLayout {
  readonly name: string;
  readonly batches: readonly EntryBatch[];
  readonly firstPage: number;
  readonly root: number;
}

export interface BoltPlan {
  readonly bytes: number;
  readonly pages: number;
  readonly root: number;
  readonly buckets: readonly PlannedBucket[];
}

/**
 * Plans the layout of the file without reading any values. Calls `yieldToEventLoop` after each batch of
 * entries.
 */
export async function planBolt(
  buckets: readonly BoltBucket[],
  yieldToEventLoop: () => Promise<void>,
): Promise<BoltPlan> {
  let page = reservedPages;
  const plannedBuckets: PlannedBucket[] = [];
  for (const { name, batches } of buckets.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const planner = new BucketPlanner();
    for (const batch of batches) {
      planner.add(batch);
      await yieldToEventLoop();
    }
    const layout = planner.finish();
    const firstPage = page;
    page += layout.pages;
    const rootPages = layout.branchCounts.length === 0 ? layout.pages : layout.branchPages;
    plannedBuckets.push({ ...layout, name, batches, firstPage, root: page - rootPages });
  }
  const root = page;
  const rootPlanner = new BucketPlanner();
  rootPlanner.add(rootBucketBatch(plannedBuckets));
  const { pages } = rootPlanner.finish();
  page += pages;
  return { bytes: page * pageBytes, pages: page, root, buckets: plannedBuckets };
}

/**
 * Yields the file in chunks of about 256 KiB. A chunk is valid only until the next one is requested: two
 * buffers are used alternately, because allocating new ones would cost more than filling them. Additional
 * memory: one key per page of the current bucket.
 */
export function* writeBolt(plan: BoltPlan): Generator<Uint8Array, void, undefined> {
  yield encodeReservedPages(plan);
  for (const bucket of plan.buckets) yield* encodeBucket(bucket);
  const root = rootBucketBatch(plan.buckets);
  const leaf = new Leaf(bucketFlag);
  for (let index = 0; index < root.length; index += 1)
    leaf.add(root, index, root.keyBytes(index), root.valueBytes(index));
  const target = Buffer.alloc(leaf.bytes);
  leaf.write(target, 0, plan.root);
  yield target;
}

function encodeReservedPages({ root, pages: pageCount }: BoltPlan): Buffer {
  const target = Buffer.alloc(reservedPages * pageBytes);
  for (const page of [0, 1]) {
    writePageHeader(target, page * pageBytes, {
      page,
      kind: pageKinds.meta,
      elementCount: 0,
      overflowPages: 0,
    });
    const meta = { pageBytes, root, freelist: 2, pageCount, transactionId: page };
    writeMeta(target, page * pageBytes + pageHeaderBytes, meta);
  }
  writePageHeader(target, 2 * pageBytes, {
    page: 2,
    kind: pageKinds.freelist,
    elementCount: 0,
    overflowPages: 0,
  });
  return target;
}

/** The entries of the root bucket, which lists all other buckets. */
function rootBucketBatch(buckets: readonly PlannedBucket[]): EntryBatch {
  const bucketKeys = buckets.map(({ name }) => Buffer.from(name));
  return {
    length: buckets.length,
    keyBytes: (index) => bucketKeys[index]?.byteLength ?? 0,
    valueBytes: () => bucketBytes,
    write: (index, target, offset) => {
      const name = bucketKeys[index] ?? Buffer.alloc(0);
      target.set(name, offset);
      writeUint64(target, offset + name.byteLength, buckets[index]?.root ?? 0);
      writeUint64(target, offset + name.byteLength + 8, 0);
    },
  };
}

function* encodeBucket(bucket: PlannedBucket): Generator<Uint8Array, void, undefined> {
  const chunkBuffer = new ChunkBuffer();
  const leaf = new Leaf(0);
  let page = bucket.firstPage;
  let nodes = new TreeLevel();
  const flushLeaf = (): Uint8Array | undefined => {
    const { bytes } = leaf;
    const fullChunk = chunkBuffer.reserve(bytes);
    const { target, offset } = chunkBuffer;
    leaf.write(target, offset, page);
    nodes.add(leaf.firstKey(target, offset), page);
    chunkBuffer.advance(bytes);
    page += bytes / pageBytes;
    leaf.clear();
    return fullChunk;
  };
  for (const batch of bucket.batches) {
    const { length } = batch;
    for (let index = 0; index < length; index += 1) {
      const keyBytes = batch.keyBytes(index);
      const valueBytes = batch.valueBytes(index);
      if (!leaf.fits(keyBytes + valueBytes)) {
        const fullChunk = flushLeaf();
        if (fullChunk !== undefined) yield fullChunk;
      }
      leaf.add(batch, index, keyBytes, valueBytes);
    }
  }
  const lastLeafChunk = flushLeaf();
  if (lastLeafChunk !== undefined) yield lastLeafChunk;
  for (const branchCount of bucket.branchCounts) {
    const parentLevel = new TreeLevel();
    for (let index = 0; index < branchCount; index += 1) {
      const from = Math.floor((index * nodes.length) / branchCount);
      const to = Math.floor(((index + 1) * nodes.length) / branchCount);
      const fullChunk = chunkBuffer.reserve(bucket.branchPages * pageBytes);
      if (fullChunk !== undefined) yield fullChunk;
      writeBranch(chunkBuffer, nodes, { from, to, page, pageCount: bucket.branchPages });
      chunkBuffer.advance(bucket.branchPages * pageBytes);
      parentLevel.add(nodes.keyAt(from), page);
      page += bucket.branchPages;
    }
    nodes = parentLevel;
  }
  const finalChunk = chunkBuffer.takeChunk();
  if (finalChunk !== undefined) yield finalChunk;
  if (page !== bucket.firstPage + bucket.pages)
    throw new Error(`bucket ${bucket.name} ends before page ${page}, not ${bucket.firstPage + bucket.pages}`);
}

interface Branch {
  /** The children are the nodes [from, to) of the level below. */
  readonly from: number;
  readonly to: number;
  readonly page: number;
  /** Number of pages. If the keys are short, the last pages stay empty. */
  readonly pageCount: number;
}

function writeBranch(
  { target, offset: start }: Pick<ChunkBuffer, 'target' | 'offset'>,
  nodes: TreeLevel,
  { from, to, page, pageCount }: Branch,
): void {
  const elementCount = to - from;
  writePageHeader(target, start, {
    page,
    kind: pageKinds.branch,
    elementCount,
    overflowPages: pageCount - 1,
  });
  let elementOffset = start + pageHeaderBytes;
  let dataOffset = elementOffset + elementCount * elementBytes;
  for (let index = from; index < to; index += 1) {
    const key = nodes.keyAt(index);
    target.writeUInt32LE(dataOffset - elementOffset, elementOffset);
    target.writeUInt32LE(key.byteLength, elementOffset + 4);
    writeUint64(target, elementOffset + 8, nodes.pageAt(index));
    target.set(key, dataOffset);
    dataOffset += key.byteLength;
    elementOffset += elementBytes;
  }
  target.fill(0, dataOffset, start + pageCount * pageBytes);
}

/** The entries of the current leaf. */
class Leaf {
  readonly #flags: number;
  readonly #packer = new LeafPacker();
  readonly #batches: EntryBatch[] = [];
  readonly #indexesInBatch: number[] = [];
  readonly #keyBytes: number[] = [];
  readonly #valueBytes: number[] = [];

  constructor(flags: number) {
    this.#flags = flags;
  }

  /** Size including overflow pages. */
  get bytes(): number {
    return countPages(this.#packer.usedBytes) * pageBytes;
  }

  fits(bytes: number): boolean {
    return this.#packer.fits(bytes);
  }

  add(batch: EntryBatch, index: number, keyBytes: number, valueBytes: number): void {
    this.#packer.add(keyBytes + valueBytes);
    this.#batches.push(batch);
    this.#indexesInBatch.push(index);
    this.#keyBytes.push(keyBytes);
    this.#valueBytes.push(valueBytes);
  }

  clear(): void {
    this.#packer.clear();
    for (const list of [this.#batches, this.#indexesInBatch, this.#keyBytes, this.#valueBytes])
      list.length = 0;
  }

  write(target: Buffer, start: number, page: number): void {
    const { entryCount: elementCount } = this.#packer;
    const { bytes } = this;
    const overflowPages = bytes / pageBytes - 1;
    writePageHeader(target, start, { page, kind: pageKinds.leaf, elementCount, overflowPages });
    let elementOffset = start + pageHeaderBytes;
    let dataOffset = elementOffset + elementCount * elementBytes;
    for (let index = 0; index < elementCount; index += 1) {
      const keyBytes = this.#keyBytes[index] ?? 0;
      const valueBytes = this.#valueBytes[index] ?? 0;
      target.writeUInt32LE(this.#flags, elementOffset);
      target.writeUInt32LE(dataOffset - elementOffset, elementOffset + 4);
      target.writeUInt32LE(keyBytes, elementOffset + 8);
      target.writeUInt32LE(valueBytes, elementOffset + 12);
      this.#batches[index]?.write(this.#indexesInBatch[index] ?? 0, target, dataOffset);
      dataOffset += keyBytes + valueBytes;
      elementOffset += elementBytes;
    }
    target.fill(0, dataOffset, start + bytes);
  }

  /** The first key of the leaf that was written to `target` at `start`. */
  firstKey(target: Buffer, start: number): Buffer {
    const key = start + pageHeaderBytes + this.#packer.entryCount * elementBytes;
    return target.subarray(key, key + (this.#keyBytes[0] ?? 0));
  }
}

/**
 * First key and page of each node of a level. The keys are in one buffer,
 * because there may be half a million.
 */
class TreeLevel {
  readonly #pages: number[] = [];
  readonly #keyEnds: number[] = [];
  #keys = Buffer.alloc(1024);

  get length(): number {
    return this.#pages.length;
  }

  add(key: Buffer, page: number): void {
    const start = this.#keyEnds.at(-1) ?? 0;
    const end = start + key.byteLength;
    if (end > this.#keys.byteLength) {
      const largerBuffer = Buffer.alloc(2 * end);
      largerBuffer.set(this.#keys.subarray(0, start));
      this.#keys = largerBuffer;
    }
    this.#keys.set(key, start);
    this.#keyEnds.push(end);
    this.#pages.push(page);
  }

  keyAt(index: number): Buffer {
    return this.#keys.subarray(index === 0 ? 0 : this.#keyEnds[index - 1], this.#keyEnds[index]);
  }

  pageAt(index: number): number {
    return this.#pages[index] ?? 0;
  }
}

/**
 * Collects consecutive pages into chunks. It alternates between two buffers, so a returned chunk is
 * overwritten after the next chunk is full.
 */
class ChunkBuffer {
  #target = Buffer.alloc(0);
  #spareBuffer = Buffer.alloc(0);
  #offset = 0;

  get target(): Buffer {
    return this.#target;
  }

  get offset(): number {
    return this.#offset;
  }

  /**
   * Makes room for the given number of bytes, and leaves them uninitialized. Returns the previous chunk if it
   * became full.
   */
  reserve(bytes: number): Uint8Array | undefined {
    if (this.#offset + bytes <= this.#target.byteLength) return undefined;
    const fullChunk = this.takeChunk();
    if (this.#target.byteLength < bytes) this.#target = Buffer.allocUnsafeSlow(Math.max(chunkBytes, bytes));
    return fullChunk;
  }

  advance(bytes: number): void {
    this.#offset += bytes;
  }

  takeChunk(): Uint8Array | undefined {
    const chunk = this.#offset === 0 ? undefined : this.#target.subarray(0, this.#offset);
    [this.#target, this.#spareBuffer] = [this.#spareBuffer, this.#target];
    this.#offset = 0;
    return chunk;
  }
}
