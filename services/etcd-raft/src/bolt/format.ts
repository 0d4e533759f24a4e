/**
 * The file format of bbolt (go.etcd.io/bbolt), the B+tree in which etcd stores its state. All numbers are
 * little-endian. A page has 4 KiB, or several times that if it overflows; page n starts at byte n x
 * page size. The head of a page:
 *   u64 page number, u16 kind, u16 number of elements, u32 number of further pages that belong to it
 * Kinds are meta (pages 0 and 1, of which the newer valid one counts), freelist (u64 numbers of free pages),
 * leaf and branch. Leaf and branch have elements of fixed size, followed by keys and values. An element gives
 * their position as a distance from its own start:
 *   leaf    u32 flags (1: the value is a bucket), u32 distance, u32 length of the key, u32 length of the
 *   value branch  u32 distance, u32 length of the key, u64 page; the key is the first one in that page
 * A bucket is u64 root page, u64 sequence. If the root is 0, the value itself contains a leaf page. The root
 * of the file is a bucket of buckets.
 */
export const pageBytes = 4096;
export const pageHeaderBytes = 16;
export const elementBytes = 16;
export const bucketBytes = 16;
export const metaBytes = 64;
/** Longest key that bbolt accepts. */
export const keyBytesMax = 32_768;
export const bucketFlag = 1;

export const pageKinds = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;

const magicNumber = 0xed0c_daed;
const formatVersion = 2;
const checksumOffset = 56;

/** The file is damaged or is not a bbolt database, or the data does not fit into this format. */
export class BoltError extends Error {
  override readonly name = 'BoltError';
}

export interface Meta {
  readonly pageBytes: number;
  /** Root page of the bucket of buckets. */
  readonly root: number;
  readonly freelist: number;
  /** Number of pages. */
  readonly pageCount: number;
  readonly transactionId: number;
}

export interface PageHeader {
  readonly page: number;
  readonly kind: number;
  readonly elementCount: number;
  readonly overflowPages: number;
}

export function writePageHeader(target: Buffer, offset: number, header: PageHeader): void {
  writeUint64(target, offset, header.page);
  target.writeUInt16LE(header.kind, offset + 8);
  target.writeUInt16LE(header.elementCount, offset + 10);
  target.writeUInt32LE(header.overflowPages, offset + 12);
}

export function readPageHeader(bytes: Buffer, offset = 0): PageHeader {
  return {
    page: readUint64(bytes, offset),
    kind: bytes.readUInt16LE(offset + 8),
    elementCount: bytes.readUInt16LE(offset + 10),
    overflowPages: bytes.readUInt32LE(offset + 12),
  };
}

export function writeMeta(target: Buffer, offset: number, meta: Meta): void {
  target.writeUInt32LE(magicNumber, offset);
  target.writeUInt32LE(formatVersion, offset + 4);
  target.writeUInt32LE(meta.pageBytes, offset + 8);
  target.writeUInt32LE(0, offset + 12);
  writeUint64(target, offset + 16, meta.root);
  writeUint64(target, offset + 24, 0);
  writeUint64(target, offset + 32, meta.freelist);
  writeUint64(target, offset + 40, meta.pageCount);
  writeUint64(target, offset + 48, meta.transactionId);
  target.writeBigUInt64LE(fnv64a(target.subarray(offset, offset + checksumOffset)), offset + checksumOffset);
}

/** Returns undefined for an invalid meta page; a file has two meta pages, so the caller can try the other. */
export function readMeta(bytes: Buffer): Meta | undefined {
  if (bytes.byteLength < metaBytes || bytes.readUInt32LE(0) !== magicNumber) return undefined;
  if (bytes.readUInt32LE(4) !== formatVersion) return undefined;
  if (bytes.readBigUInt64LE(checksumOffset) !== fnv64a(bytes.subarray(0, checksumOffset))) return undefined;
  return {
    pageBytes: bytes.readUInt32LE(8),
    root: readUint64(bytes, 16),
    // 2^64 - 1 means that the file has no freelist, and bbolt rebuilds it when it opens the file. The reader
    // ignores the freelist.
    freelist: Number(bytes.readBigUInt64LE(32)),
    pageCount: readUint64(bytes, 40),
    transactionId: readUint64(bytes, 48),
  };
}

export function writeUint64(target: Buffer, offset: number, value: number): void {
  target.writeUInt32LE(value % 2 ** 32, offset);
  target.writeUInt32LE(Math.floor(value / 2 ** 32), offset + 4);
}

export function readUint64(bytes: Buffer, offset: number): number {
  const value = bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4) * 2 ** 32;
  if (!Number.isSafeInteger(value)) throw new BoltError(`a number beyond 2^53 at byte ${offset}: damaged`);
  return value;
}

/** The hash FNV-1a, http://www.isthe.com/chongo/tech/comp/fnv/ */
export function fnv64a(bytes: Uint8Array): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}
