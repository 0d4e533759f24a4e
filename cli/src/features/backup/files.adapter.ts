import { randomBytes } from 'node:crypto';
import { constants, rmSync } from 'node:fs';
import { type FileHandle, open, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { createGunzip } from 'node:zlib';
import { UsageError } from '@kubelab/terminal';
import { codeOf, messageOf, propertiesOf } from '@kubelab/world/helpers';
import { withCleanUp } from '../../host/signals.adapter.js';
import { checkWhileUnpacking, type OpenFile } from './archive.js';

const errnoMessages: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  ENOTDIR: 'no such directory',
  EACCES: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
};

/** Returns a catch handler that rethrows a failed system call as a UsageError. */
function rethrowAsUsageError(action: string): (error: unknown) => never {
  return (error) => {
    const { syscall, message } = propertiesOf(error);
    if (syscall === undefined) throw error;
    throw new UsageError(`cannot ${action}: ${errnoMessages[codeOf(error)] ?? message}`);
  };
}

/** The magic bytes, in hex, of unsupported compression formats, keyed by the program that unpacks them. */
const unsupportedMagics = { unxz: 'fd377a585a', unzstd: '28b52ffd', bunzip2: '425a68', unzip: '504b0304' };
const gzipMagic = '1f8b';

/** Opens a file. If it is gzipped, the result has its unpacked content. */
export async function openFile(path: string): Promise<OpenFile> {
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(
    rethrowAsUsageError(`read ${path}`),
  );
  const file = await toOpenFile(path, handle);
  const leadingHex = Buffer.from(await file.read(0, 8)).toString('hex');
  if (leadingHex.startsWith(gzipMagic))
    return toOpenFile(path, await withHandle(handle, () => gunzipToTempFile(path, handle)));
  const [program] = Object.entries(unsupportedMagics).find(([, magic]) => leadingHex.startsWith(magic)) ?? [];
  if (program === undefined) return file;
  await file.close();
  throw new UsageError(`${path} is compressed, but not with gzip; unpack it with ${program} first`);
}

/** Unpacks into an unlinked file, so that the OS frees the space even if this process is killed. */
async function gunzipToTempFile(path: string, gzipHandle: FileHandle): Promise<FileHandle> {
  const createUnlinkedFile = async (folder: string) => {
    const name = partialPathOf(join(folder, 'kubelab'));
    return open(name, 'wx+', 0o600).then((handle) => rm(name).then(() => handle));
  };
  const handleError = rethrowAsUsageError(`unpack ${path}`);
  // Prefers the backup's directory to the system's temporary directory, which is often a tmpfs.
  const tempHandle = await createUnlinkedFile(dirname(path))
    .catch(() => createUnlinkedFile(tmpdir()))
    .catch(handleError);
  try {
    // A chunk is written once the check has asked for the next one.
    async function* writeChecked(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      for await (const chunk of chunks) {
        yield chunk;
        await tempHandle.writeFile(chunk);
      }
    }
    await pipeline(
      gzipHandle.createReadStream({ start: 0 }),
      createGunzip({ chunkSize: 256 * 1024 }),
      (chunks) => checkWhileUnpacking(path, writeChecked(chunks)),
    );
    return tempHandle;
  } catch (error) {
    await tempHandle.close();
    if (codeOf(error).startsWith('Z_')) throw new UsageError(`${path} is damaged: ${messageOf(error)}`);
    return handleError(error);
  }
}

async function toOpenFile(path: string, handle: FileHandle): Promise<OpenFile> {
  const handleError = rethrowAsUsageError(`read ${path}`);
  const stats = await handle.stat();
  if (!stats.isFile()) {
    await handle.close();
    throw new UsageError(`${path} is not a file`);
  }
  const read = async (position: number, length: number) => {
    const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, stats.size - position)));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position).catch(handleError);
    return buffer.subarray(0, bytesRead);
  };
  return { path, sizeBytes: stats.size, read, close: () => handle.close() };
}

/**
 * Writes a file that only its owner can read. The file is renamed into place once it is complete and synced.
 * Returns its size.
 */
export async function writeAtomically(
  requestedPath: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<number> {
  const path = await realpath(requestedPath).catch(() => requestedPath);
  if ((await stat(path).catch(() => undefined))?.isFile() === false)
    throw new UsageError(`${requestedPath} exists, and is not a file; choose another name`);
  const partialPath = partialPathOf(path);
  const writeAndRename = async () => {
    await removeStalePartials(path);
    const bytes = await withHandle(await open(partialPath, 'wx', 0o600), async (handle) => {
      for await (const chunk of chunks) await handle.writeFile(chunk);
      await handle.sync();
      return (await handle.stat()).size;
    });
    await rename(partialPath, path);
    // Syncs the folder, except on Windows, which cannot open folders.
    if (process.platform !== 'win32')
      await withHandle(await open(dirname(path), 'r'), (folder) => folder.sync());
    return bytes;
  };
  const handleError = async (error: unknown) => {
    // Ignores a failure to remove the partial file, so that the original error is reported.
    await rm(partialPath, { force: true }).catch(() => undefined);
    return rethrowAsUsageError(`write ${requestedPath}`)(error);
  };
  return withCleanUp(
    () => rmSync(partialPath, { force: true }),
    () => writeAndRename().catch(handleError),
  );
}

const partialPathOf = (path: string) => `${path}.${randomBytes(4).toString('hex')}.part`;

/**
 * Removes `.part` files left by earlier writes to this path that were killed. Files that cannot be removed
 * are ignored.
 */
async function removeStalePartials(path: string): Promise<void> {
  const isPartialFile = (name: string) => /^(.*)\.[0-9a-f]{8}\.part$/.exec(name)?.[1] === basename(path);
  const partialFiles = (await readdir(dirname(path))).filter(isPartialFile);
  await Promise.allSettled(partialFiles.map((name) => rm(join(dirname(path), name))));
}

function withHandle<T>(handle: FileHandle, use: (handle: FileHandle) => Promise<T>): Promise<T> {
  return use(handle).finally(() => handle.close());
}

export const hasTerminal = (): boolean => isatty(0);
