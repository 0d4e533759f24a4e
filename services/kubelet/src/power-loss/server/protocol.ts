// The messages of FUSE 7.31 (fuse(4) and linux/fuse.h), on little-endian machines.

const operationNames = {
  1: 'lookup',
  2: 'forget',
  3: 'getattr',
  4: 'setattr',
  5: 'readlink',
  6: 'symlink',
  8: 'mknod',
  9: 'mkdir',
  10: 'unlink',
  11: 'rmdir',
  12: 'rename',
  13: 'link',
  14: 'open',
  15: 'read',
  16: 'write',
  17: 'statfs',
  18: 'release',
  20: 'fsync',
  26: 'init',
  27: 'opendir',
  28: 'readdir',
  29: 'releasedir',
  30: 'fsyncdir',
  35: 'create',
  36: 'interrupt',
  42: 'batchForget',
  43: 'fallocate',
  45: 'rename2',
} as const;
type Operation = (typeof operationNames)[keyof typeof operationNames];
const operationsByCode: Readonly<Record<number, Operation>> = operationNames;

export const rootId = 1;
export const writeBytesMax = 128 * 1024;
export const emptyBody: Buffer = Buffer.alloc(0);
/** The bits of `fuse_setattr_in.valid`. */
export const setattrBits = { mode: 1, uid: 2, gid: 4, size: 8, atime: 16, mtime: 32 };

export interface Request {
  /** Undefined for optional operations, which get ENOSYS. */
  readonly operation: Operation | undefined;
  readonly unique: bigint;
  readonly nodeId: number;
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  /** Valid until the next request is read. */
  readonly body: Buffer;
}

/** A handler returns the body of its response, if that has one, or throws an error with an `errno`. */
export type Handlers = { readonly [Name in Operation]?: (request: Request) => Uint8Array | undefined };

export type Attributes = Readonly<
  Record<
    'ino' | 'size' | 'blocks' | 'atimeNs' | 'mtimeNs' | 'ctimeNs' | 'mode' | 'nlink' | 'uid' | 'gid' | 'rdev',
    bigint
  >
>;

/** Linux's error numbers. */
export const errno = { ENOENT: 2, EIO: 5, EFBIG: 27, ENOSYS: 38, EOPNOTSUPP: 95, ESTALE: 116 };

/** Returns an error like those of node:fs, whose `errno` is negative. */
export function systemError(number: number): Error {
  return Object.assign(new Error(`errno ${number}`), { errno: -number });
}

export function decodeRequest(message: Buffer): Request {
  return {
    operation: operationsByCode[message.readUInt32LE(4)],
    unique: message.readBigUInt64LE(8),
    nodeId: readUint64(message, 16),
    uid: message.readUInt32LE(24),
    gid: message.readUInt32LE(28),
    pid: message.readUInt32LE(32),
    body: message.subarray(40, message.readUInt32LE(0)),
  };
}

export function expectsResponse({ operation }: Request): boolean {
  return operation !== 'forget' && operation !== 'batchForget' && operation !== 'interrupt';
}

export function readUint64(bytes: Buffer, offset: number): number {
  const value = bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4) * 2 ** 32;
  if (!Number.isSafeInteger(value)) throw systemError(errno.EFBIG);
  return value;
}

/** Reads one or two file names. Names need not be UTF-8, so each character stands for one byte. */
export function readNames(body: Buffer, offset: number): readonly [string, string] {
  const [first = '', second = ''] = body.toString('latin1', offset).split('\0');
  return [first, second];
}

/** Encodes a structure that consists of 64-bit fields followed by 32-bit fields. */
export function encodeStruct(
  wide: readonly (number | bigint)[],
  narrow: readonly (number | bigint)[],
): Buffer {
  const bytes = Buffer.allocUnsafe(wide.length * 8 + narrow.length * 4);
  let offset = 0;
  for (const field of wide) offset = bytes.writeBigUInt64LE(BigInt.asUintN(64, BigInt(field)), offset);
  for (const field of narrow) offset = bytes.writeUInt32LE(Number(field) >>> 0, offset);
  return bytes;
}

/** `result` is a body or a negative errno. */
export function encodeResponse({ unique }: Request, result: Uint8Array | number): Uint8Array[] {
  const body = typeof result === 'number' ? emptyBody : result;
  const header = Buffer.allocUnsafe(16);
  header.writeUInt32LE(header.length + body.length, 0);
  header.writeInt32LE(typeof result === 'number' ? result : 0, 4);
  header.writeBigUInt64LE(unique, 8);
  return [header, body];
}

/**
 * Without the flags for a writeback cache and for locks, the kernel passes on each write at once, and handles
 * locks itself.
 */
export function encodeInit({ body }: Request): Buffer {
  const readaheadBytes = body.readUInt32LE(8);
  const asyncReadAndBigWrites = 0x21;
  // With the highest limits, the kernel does not hold back mapped pages behind later requests.
  const backgroundLimits = 0xffff_ffff;
  const fields = [7, 31, readaheadBytes, asyncReadAndBigWrites, backgroundLimits, writeBytesMax];
  return Buffer.concat([encodeStruct([], fields)], 64);
}

function encodeAttributes(attributes: Attributes): Buffer {
  const { ino, size, blocks, atimeNs, mtimeNs, ctimeNs, mode, nlink, uid, gid, rdev } = attributes;
  const times = [atimeNs, mtimeNs, ctimeNs];
  const seconds = times.map((time) => time / 1_000_000_000n);
  const nanoseconds = times.map((time) => (time < 0n ? 0 : time % 1_000_000_000n));
  return encodeStruct(
    [ino, size, blocks, ...seconds],
    [...nanoseconds, mode, nlink, uid, gid, rdev, 4096, 0],
  );
}

/** Limits how long a change made directly in the volume's folder, such as for fsGroup, stays hidden. */
const cacheSeconds = 1;

export function encodeGetattr(attributes: Attributes): Buffer {
  return Buffer.concat([encodeStruct([cacheSeconds], [0, 0]), encodeAttributes(attributes)]);
}

export function encodeEntry(nodeId: number, attributes: Attributes, nameSeconds = cacheSeconds): Buffer {
  return Buffer.concat([
    encodeStruct([nodeId, 0, nameSeconds, cacheSeconds], [0, 0]),
    encodeAttributes(attributes),
  ]);
}

export function encodeDirent(name: string, { ino, mode }: Attributes, nextOffset: number): Buffer {
  const header = encodeStruct([ino, nextOffset], [name.length, mode >> 12n]);
  return Buffer.concat([header, Buffer.from(name, 'latin1')], header.length + Math.ceil(name.length / 8) * 8);
}
