// The direct file system and process access that loading and storing images needs.

import { constants, createReadStream } from 'node:fs';
import { copyFile, stat } from 'node:fs/promises';

/**
 * The path that stands for standard input. `readChunks` uses `process.stdin` for it, because opening the path
 * fails for sockets and on Windows.
 */
export const standardInput = '/dev/stdin';

/**
 * Reads a file or a pipe, such as /dev/stdin. Opens it when it is first read.
 * Rejects with the file system's error.
 */
export async function* readChunks(path: string): AsyncGenerator<Buffer> {
  yield* path === standardInput ? process.stdin : createReadStream(path, { highWaterMark: 1024 * 1024 });
}

/** Copies a file. The copy shares its blocks if the file system can do that. */
export function cloneFile({ from, to }: Readonly<Record<'from' | 'to', string>>): Promise<void> {
  return copyFile(from, to, constants.COPYFILE_FICLONE);
}

export async function isFolder(path: string): Promise<boolean> {
  return path !== standardInput && (await stat(path)).isDirectory();
}

/** This machine's CPU architecture, as Go names it. */
export const machineArchitecture: string =
  { x64: 'amd64', ia32: '386' }[process.arch as string] ?? process.arch;
