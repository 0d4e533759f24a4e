import { randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { type FileHandle, open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isatty } from 'node:tty';
import { UsageError } from '@kubelab/terminal';

/** Stays open, so that checking and restoring read the same file even if its path is replaced. */
export interface OpenFile {
  readonly path: string;
  readonly bytes: number;
  /** Returns fewer bytes only at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or folder',
  ENOTDIR: 'there is no such folder',
  EACCES: 'this user lacks the permission',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
};

/** Turns an error of the system into one for the user. */
function failing(action: string): (error: unknown) => never {
  return (error) => {
    const { syscall, code, message } = Object(error);
    if (syscall === undefined) throw error;
    throw new UsageError(`cannot ${action}: ${reasons[code] ?? message}`);
  };
}

export async function openFile(path: string): Promise<OpenFile> {
  const failed = failing(`read ${path}`);
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(failed);
  const stats = await handle.stat();
  if (!stats.isFile()) {
    await handle.close();
    throw new UsageError(`${path} is not a file`);
  }
  const read = async (position: number, length: number) => {
    const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, stats.size - position)));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position).catch(failed);
    return buffer.subarray(0, bytesRead);
  };
  return { path, bytes: stats.size, read, close: () => handle.close() };
}

/**
 * Writes a file that only its owner can read. The file is renamed into place once it is complete and synced.
 * Returns its size.
 */
export async function writeWhole(given: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  const path = await realpath(given).catch(() => given);
  if ((await stat(path).catch(() => undefined))?.isFile() === false)
    throw new UsageError(`${given} exists, and is not a file; choose another name`);
  const part = `${path}.${randomBytes(4).toString('hex')}.part`;
  try {
    const bytes = await withHandle(await open(part, 'wx', 0o600), async (handle) => {
      for await (const chunk of chunks) await handle.writeFile(chunk);
      await handle.sync();
      return (await handle.stat()).size;
    });
    await rename(part, path);
    // Syncs the folder, except on Windows, which cannot open folders.
    if (process.platform !== 'win32')
      await withHandle(await open(dirname(path), 'r'), (folder) => folder.sync());
    return bytes;
  } catch (error) {
    // Ignores a failure to remove the partial file, so that the original error is reported.
    await rm(part, { force: true }).catch(() => undefined);
    return failing(`write ${given}`)(error);
  }
}

function withHandle<T>(handle: FileHandle, use: (handle: FileHandle) => Promise<T>): Promise<T> {
  return use(handle).finally(() => handle.close());
}

export const hasTerminal = (): boolean => isatty(0);
