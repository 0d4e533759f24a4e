import type { DiskFile } from '@kubelab/world';
import {
  BoltError,
  bucketBytes,
  bucketFlag,
  elementBytes,
  type Meta,
  metaBytes,
  type PageHeader,
  pageHeaderBytes,
  pageKinds,
  readMeta,
  readPageHeader,
  readUint64,
} from './format.js';

/** No valid tree of 4 KiB pages is deeper. A greater depth means that the pages form a cycle. */
const depthMax = 40;
const pageBytesMin = 512;
const pageBytesMax = 64 * 1024;
/**
 * Limit for a page with its overflow. Valid pages are smaller, because the request size limit bounds each
 * value.
 */
const nodeBytesMax = 256 * 1024 * 1024;
/** Bytes to read at once, because neighbouring pages are usually read one after the other. */
const windowBytes = 256 * 1024;

export interface BoltEntry {
  /** The key and value share memory with the page buffer. */
  readonly key: Buffer;
  readonly value: Buffer;
}

/**
 * Opens a bbolt database, such as an etcd snapshot, for reading. `bytes` is the length of the database,
 * without any trailing hash.
 */
export async function openBolt(file: Pick<DiskFile, 'path' | 'read'>, bytes: number): Promise<BoltReader> {
  const firstMeta = await readMetaAt(file, 0, bytes);
  // The first meta page gives the position of the second. If the first is damaged,
  // all valid page sizes are tried.
  const pageSizes: number[] = firstMeta === undefined ? [] : [firstMeta.pageBytes];
  if (firstMeta === undefined)
    for (let pageSize = pageBytesMin; pageSize <= pageBytesMax; pageSize *= 2) pageSizes.push(pageSize);
  let newestMeta = firstMeta;
  for (const pageSize of pageSizes) {
    const secondMeta = await readMetaAt(file, pageSize, bytes);
    if (secondMeta?.pageBytes !== pageSize) continue;
    if (newestMeta === undefined || secondMeta.transactionId > newestMeta.transactionId)
      newestMeta = secondMeta;
  }
  if (newestMeta === undefined)
    throw new BoltError(`${file.path} is not an etcd snapshot (a bbolt database), or its header is damaged`);
  if (newestMeta.pageCount * newestMeta.pageBytes > bytes)
    throw new BoltError(
      `${file.path} is truncated: ${bytes} bytes are too few for ${newestMeta.pageCount} pages`,
    );
  return new BoltReader(file, newestMeta);
}

async function readMetaAt(
  file: Pick<DiskFile, 'read'>,
  position: number,
  bytes: number,
): Promise<Meta | undefined> {
  if (position + pageHeaderBytes + metaBytes > bytes) return undefined;
  const buffer = asBuffer(await file.read(position, pageHeaderBytes + metaBytes));
  const meta = readMeta(buffer.subarray(pageHeaderBytes));
  const pageSize = meta?.pageBytes ?? 0;
  return pageSize < pageBytesMin || pageSize > pageBytesMax ? undefined : meta;
}

/** Reads a database that is not being written. All numbers in the file are checked before they are used. */
export class BoltReader {
  readonly #file: Pick<DiskFile, 'path' | 'read'>;
  readonly #meta: Meta;
  #window: { readonly position: number; readonly bytes: Buffer } = { position: 0, bytes: Buffer.alloc(0) };

  constructor(file: Pick<DiskFile, 'path' | 'read'>, meta: Meta) {
    this.#file = file;
    this.#meta = meta;
  }

  async bucketNames(): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const elements of this.#walkLeaves(this.#meta.root, 0))
      for (const { key, isBucket } of elements) if (isBucket) names.push(key.toString());
    return names;
  }

  /**
   * Yields the entries of a bucket in the order of keys, one leaf at a time; none if the bucket does not
   * exist. Later reads do not overwrite the yielded buffers.
   */
  async *entries(bucket: string): AsyncGenerator<readonly BoltEntry[], void, undefined> {
    const value = await this.#findBucket(bucket);
    if (value === undefined) return;
    if (value.byteLength < bucketBytes) throw this.#corruptionError(`bucket ${bucket} is too short`);
    const root = readUint64(value, 0);
    if (root === 0 && value.byteLength < bucketBytes + pageHeaderBytes)
      throw this.#corruptionError(`bucket ${bucket} is too short`);
    // Root page 0 marks an inline bucket, whose only leaf is stored in the bucket's value.
    const leaves =
      root === 0
        ? [this.#parseLeaf(value.subarray(bucketBytes), readPageHeader(value, bucketBytes))]
        : this.#walkLeaves(root, 0);
    let previousKey: Buffer | undefined;
    for await (const elements of leaves) {
      for (const { key, isBucket } of elements) {
        if (isBucket) throw this.#corruptionError(`bucket ${bucket} holds another bucket`);
        if (previousKey !== undefined && Buffer.compare(previousKey, key) >= 0)
          throw this.#corruptionError(`bucket ${bucket} is out of order`);
        previousKey = key;
      }
      if (elements.length > 0) yield elements;
    }
  }

  async #findBucket(name: string): Promise<Buffer | undefined> {
    const bucketKey = Buffer.from(name);
    for await (const elements of this.#walkLeaves(this.#meta.root, 0))
      for (const { key, value, isBucket } of elements) if (isBucket && key.equals(bucketKey)) return value;
    return undefined;
  }

  async *#walkLeaves(page: number, depth: number): AsyncGenerator<readonly LeafElement[], void, undefined> {
    if (depth > depthMax) throw this.#corruptionError(`page ${page} lies deeper than ${depthMax}`);
    const bytes = await this.#readPage(page);
    const header = readPageHeader(bytes);
    if (header.kind === pageKinds.leaf) {
      yield this.#parseLeaf(bytes, header);
      return;
    }
    if (header.kind !== pageKinds.branch)
      throw this.#corruptionError(`page ${page} is of kind ${header.kind}`);
    this.#checkElements(bytes, header);
    for (let index = 0; index < header.elementCount; index += 1)
      yield* this.#walkLeaves(readUint64(bytes, pageHeaderBytes + index * elementBytes + 8), depth + 1);
  }

  #parseLeaf(bytes: Buffer, header: PageHeader): readonly LeafElement[] {
    if (header.kind !== pageKinds.leaf)
      throw this.#corruptionError(`page ${header.page} is of kind ${header.kind}`);
    this.#checkElements(bytes, header);
    const elements: LeafElement[] = [];
    for (let index = 0; index < header.elementCount; index += 1) {
      const elementOffset = pageHeaderBytes + index * elementBytes;
      const key = elementOffset + bytes.readUInt32LE(elementOffset + 4);
      const value = key + bytes.readUInt32LE(elementOffset + 8);
      const valueEnd = value + bytes.readUInt32LE(elementOffset + 12);
      if (valueEnd > bytes.byteLength)
        throw this.#corruptionError(`an entry goes beyond page ${header.page}`);
      const isBucket = (bytes.readUInt32LE(elementOffset) & bucketFlag) !== 0;
      elements.push({ key: bytes.subarray(key, value), value: bytes.subarray(value, valueEnd), isBucket });
    }
    return elements;
  }

  #checkElements(bytes: Buffer, { page, elementCount }: PageHeader): void {
    if (pageHeaderBytes + elementCount * elementBytes > bytes.byteLength)
      throw this.#corruptionError(`page ${page} cannot hold ${elementCount} elements`);
  }

  /** Reads a page with its overflow. */
  async #readPage(page: number): Promise<Buffer> {
    const { pageBytes, pageCount } = this.#meta;
    // Pages 0 and 1 are the meta pages, and are never part of a tree.
    if (page < 2 || page >= pageCount) throw this.#corruptionError(`there is no page ${page}`);
    const firstPage = await this.#read(page * pageBytes, pageBytes);
    const header = readPageHeader(firstPage);
    const bytes = (header.overflowPages + 1) * pageBytes;
    if (header.page !== page || page + header.overflowPages >= pageCount || bytes > nodeBytesMax)
      throw this.#corruptionError(
        `page ${page} has the header of page ${header.page} and ${header.overflowPages} more`,
      );
    return header.overflowPages === 0 ? firstPage : this.#read(page * pageBytes, bytes);
  }

  /** Reads through a read-ahead window. Each window is a new buffer, so callers can hold on to the result. */
  async #read(position: number, bytes: number): Promise<Buffer> {
    const { position: windowStart, bytes: window } = this.#window;
    const offset = position - windowStart;
    if (offset >= 0 && offset + bytes <= window.byteLength) return window.subarray(offset, offset + bytes);
    const buffer = asBuffer(await this.#file.read(position, Math.max(bytes, windowBytes)));
    if (buffer.byteLength < bytes)
      throw this.#corruptionError(`cut off at byte ${position + buffer.byteLength}`);
    this.#window = { position, bytes: buffer };
    return buffer.subarray(0, bytes);
  }

  #corruptionError(reason: string): BoltError {
    return new BoltError(`${this.#file.path} is damaged: ${reason}`);
  }
}

interface LeafElement extends BoltEntry {
  readonly isBucket: boolean;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
