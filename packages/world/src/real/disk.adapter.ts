import { constants, createReadStream, fdatasync as fdatasyncCallback, writeSync } from 'node:fs';
import {
  chmod,
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  statfs,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { codeOf, messageOf } from '../helpers.js';
import { type Disk, DiskError, type DiskErrorCode, type DiskFile } from '../world.js';
import { lockFolder } from './folder-lock.adapter.js';

const removeRetriesMax = 5;
const diskErrorCodes: Readonly<Record<string, DiskErrorCode>> = {
  ENOENT: 'notFound',
  ENOSPC: 'noSpace',
  EDQUOT: 'noSpace',
  EROFS: 'readOnly',
  EACCES: 'permission',
  EPERM: 'permission',
  ENOTDIR: 'notDirectory',
  EEXIST: 'notDirectory',
};

/** Runs a file-system call and turns its error into a DiskError that names the path. */
async function withDiskErrors<T>(path: string, operation: () => Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    if (error instanceof DiskError) throw error;
    const message = messageOf(error);
    throw new DiskError(diskErrorCodes[codeOf(error)] ?? 'io', path, message, { cause: error });
  }
}

async function withHandle<T>(
  path: string,
  flags: number,
  use: (handle: FileHandle) => Promise<T>,
): Promise<T> {
  const handle = await open(path, flags);
  try {
    return await use(handle);
  } finally {
    await handle.close();
  }
}

/** The errors of fsync where folders cannot be flushed: on Windows, and in some shared or network folders. */
const folderSyncUnsupportedCodes = new Set(['EPERM', 'EINVAL', 'ENOTSUP']);

function syncDirectory(path: string): Promise<void> {
  return withHandle(path, constants.O_RDONLY, (handle) =>
    handle.sync().catch((error: unknown) => {
      if (!folderSyncUnsupportedCodes.has(codeOf(error))) throw error;
    }),
  );
}

/**
 * Creates a folder and its parents. It avoids the option `recursive` of Node.js, which retries forever where
 * mkdir returns ENOENT although the parent exists, as in /proc.
 */
async function makeDirectories(path: string): Promise<void> {
  const ensureDirectory = () =>
    mkdir(path).catch(async (error: unknown) => {
      const existingStats = codeOf(error) === 'ENOENT' ? undefined : await stat(path).catch(() => undefined);
      if (existingStats?.isDirectory() !== true) throw error;
    });
  try {
    await ensureDirectory();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
    await makeDirectories(dirname(path));
    await ensureDirectory();
  }
}

async function readFirstBytes(path: string, length: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of createReadStream(path, { end: length - 1 })) chunks.push(chunk);
  return Buffer.concat(chunks);
}

let tempFileCount = 0;

async function writeFileAtomic(path: string, data: Uint8Array | string, mode: number): Promise<void> {
  tempFileCount += 1;
  const tempPath = `${path}.${process.pid}.${tempFileCount}.tmp`;
  try {
    const handle = await open(tempPath, 'w', mode);
    try {
      await handle.writeFile(data);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(tempPath, path);
  } catch (error) {
    await rm(tempPath, { force: true });
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** Ignores EPERM from chmod, which occurs if the folder is writable but belongs to another user. */
function ignoreNotOwner(error: unknown): void {
  if (codeOf(error) !== 'EPERM') throw error;
}

const synchronousWriteBytesMax = 64 * 1024;
const fdatasync = promisify(fdatasyncCallback);

class RealFile implements DiskFile {
  readonly path: string;
  readonly #handle: FileHandle;

  constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  size(): Promise<number> {
    return withDiskErrors(this.path, async () => (await this.#handle.stat()).size);
  }

  read(position: number, length: number): Promise<Uint8Array> {
    return withDiskErrors(this.path, async () => {
      const { buffer: memory } = Buffer.allocUnsafeSlow(length);
      const buffer = new Uint8Array(memory);
      let filledBytes = 0;
      while (filledBytes < length) {
        const { bytesRead } = await this.#handle.read(
          buffer,
          filledBytes,
          length - filledBytes,
          position + filledBytes,
        );
        if (bytesRead === 0) break;
        filledBytes += bytesRead;
      }
      return buffer.subarray(0, filledBytes);
    });
  }

  /**
   * Small writes are synchronous. They only reach the page cache, which takes microseconds; passing them to a
   * thread and back would take longer than the following fdatasync on a good disk.
   */
  write(position: number, parts: readonly Uint8Array[]): Promise<void> {
    return withDiskErrors(this.path, async () => {
      const bytes = parts.reduce((sum, part) => sum + part.byteLength, 0);
      const isSmall = bytes <= synchronousWriteBytesMax;
      // Large parts are not copied. The loop below writes the rest if the system took only a part of them.
      let writtenBytes =
        isSmall || parts.length === 1 ? 0 : (await this.#handle.writev(parts, position)).bytesWritten;
      if (writtenBytes === bytes) return;
      const joinedData = parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
      while (writtenBytes < joinedData.byteLength) {
        const [remainingBytes, filePosition] = [
          joinedData.byteLength - writtenBytes,
          position + writtenBytes,
        ];
        writtenBytes += isSmall
          ? writeSync(this.#handle.fd, joinedData, writtenBytes, remainingBytes, filePosition)
          : (await this.#handle.write(joinedData, writtenBytes, remainingBytes, filePosition)).bytesWritten;
      }
    });
  }

  truncate(size: number): Promise<void> {
    return withDiskErrors(this.path, () => this.#handle.truncate(size));
  }

  sync(): Promise<void> {
    return withDiskErrors(this.path, () => fdatasync(this.#handle.fd));
  }

  close(): Promise<void> {
    return withDiskErrors(this.path, () => this.#handle.close());
  }
}

/** The World's Disk on the real file system. Failures are reported as DiskError. */
export const realDisk: Disk = {
  open: (path, options) =>
    withDiskErrors(path, async () => {
      const createFlag = options?.create === true ? constants.O_CREAT : 0;
      const truncateFlag = options?.truncate === true ? constants.O_TRUNC : 0;
      return new RealFile(
        path,
        await open(path, constants.O_RDWR | createFlag | truncateFlag, options?.mode ?? 0o600),
      );
    }),
  readFile: (path, bytesMax) =>
    withDiskErrors(path, async () => {
      const { buffer, byteOffset, byteLength } = await (bytesMax === undefined
        ? readFile(path)
        : readFirstBytes(path, bytesMax));
      return new Uint8Array(buffer, byteOffset, byteLength);
    }),
  fileSize: (path) =>
    withDiskErrors(path, async () => {
      const stats = await stat(path);
      return stats.isFile() ? stats.size : undefined;
    }),
  writeFileAtomic: (path, data, options) =>
    withDiskErrors(path, () => writeFileAtomic(path, data, options?.mode ?? 0o600)),
  list: (path) => withDiskErrors(path, async () => (await readdir(path)).sort()),
  exists: (path) =>
    stat(path).then(
      () => true,
      () => false,
    ),
  makeDirectory: (path, options) =>
    withDiskErrors(path, async () => {
      await makeDirectories(path);
      if (options?.private === true) await chmod(path, 0o700).catch(ignoreNotOwner);
    }),
  rename: (from, to) => withDiskErrors(from, () => rename(from, to)),
  // A process that is exiting may still write to the folder, which is then not empty. Node.js retries in that
  // case.
  remove: (path) =>
    withDiskErrors(path, () => rm(path, { recursive: true, force: true, maxRetries: removeRetriesMax })),
  syncDirectory: (path) => withDiskErrors(path, () => syncDirectory(path)),
  freeBytes: (path) =>
    withDiskErrors(path, async () => {
      const { bavail, bsize } = await statfs(join(path, '.'));
      return bavail * bsize;
    }),
  lock: (path, options) => withDiskErrors(path, () => lockFolder(path, options)),
};
