import type { Stats } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { type Extent, quoteTarName } from '@kubelab/registry';
import type { BackupWarning } from './contract.js';
import { type Header, padding, sparseHeader, tarHeader } from './tar-header.js';

const chunkBytes = 256 * 1024;
/** A file up to this size is held in memory, so that it can be read again if it changes. */
const smallFileBytesMax = 4 * chunkBytes;
const readAttemptsMax = 5;
/** Sparse files are scanned in blocks of this size. A block of zeros is omitted from the archive. */
const zeroBlock = Buffer.alloc(32 * 1024);
/** Keeps the map of a sparse file below the 1 MiB that readTar() accepts. Later holes are stored as zeros. */
const extentsMax = 20_000;

export function headerOf(path: string, { mode, uid, gid, mtimeMs }: Stats): Omit<Header, 'type'> {
  return { path, mode, uid, gid, mtimeSeconds: mtimeMs / 1_000 };
}

/** Creates a warning that a file's data in the backup is missing or inconsistent. */
export const dataGapWarning = (path: string, problem: string): BackupWarning => ({
  isGap: true,
  text: `${quoteTarName(path)} ${problem}`,
});

const isUnchanged = (statsBefore: Stats, statsAfter: Stats) =>
  statsBefore.size === statsAfter.size && statsBefore.mtimeMs === statsAfter.mtimeMs;

/**
 * Yields the tar entry of one file in a volume backup, and then a warning if the file changed while it was
 * read.
 */
export async function* packFile(
  handle: FileHandle,
  path: string,
  initialStats: Stats,
): AsyncGenerator<Buffer | BackupWarning> {
  let stats = initialStats;
  for (let attempt = 0; attempt < readAttemptsMax && stats.size <= smallFileBytesMax; attempt += 1) {
    const statsBefore = stats;
    const data = Buffer.alloc(statsBefore.size);
    const sizeBytes = await readFully(handle, data, 0);
    stats = await handle.stat();
    if (sizeBytes < data.length || !isUnchanged(statsBefore, stats)) continue;
    yield Buffer.concat([
      tarHeader({ type: 'file', sizeBytes, ...headerOf(path, stats) }),
      data,
      padding(sizeBytes),
    ]);
    return;
  }
  yield* streamFile(handle, path, stats);
}

/**
 * Packs a file without buffering it. The size is written first, so, as with tar, a file that grows is
 * truncated and a file that shrinks is padded with zeros.
 */
async function* streamFile(
  handle: FileHandle,
  path: string,
  stats: Stats,
): AsyncGenerator<Buffer | BackupWarning> {
  const header = { type: 'file', sizeBytes: stats.size, ...headerOf(path, stats) } as const;
  // `stats.blocks` counts the allocated 512-byte blocks. Only a file with large holes is stored as sparse.
  const hasHoles = stats.size - stats.blocks * 512 >= smallFileBytesMax;
  const extents = hasHoles ? await findDataExtents(handle, stats.size) : [{ at: 0, bytes: stats.size }];
  const storedBytes = extents.reduce((sum, { bytes }) => sum + bytes, 0);
  yield storedBytes < stats.size ? sparseHeader(header, extents) : tarHeader(header);
  let missingBytes = 0;
  for (const { at, bytes } of extents)
    for (let copiedBytes = 0; copiedBytes < bytes; copiedBytes += chunkBytes) {
      const chunk = Buffer.alloc(Math.min(chunkBytes, bytes - copiedBytes));
      missingBytes += chunk.length - (await readFully(handle, chunk, at + copiedBytes));
      yield chunk;
    }
  const statsAfter = await handle.stat();
  yield padding(storedBytes);
  if (missingBytes > 0)
    yield dataGapWarning(
      path,
      `shrank while it was read; its copy has ${missingBytes} zero bytes in place of the missing data`,
    );
  else if (!isUnchanged(stats, statsAfter)) yield dataGapWarning(path, 'changed while it was read');
}

/** Reads the whole file to find the parts that are not zeros, because Node.js cannot seek to a hole. */
async function findDataExtents(handle: FileHandle, sizeBytes: number): Promise<Extent[]> {
  const extents: { readonly at: number; bytes: number }[] = [];
  const buffer = Buffer.alloc(smallFileBytesMax);
  for (let start = 0; start < sizeBytes; start += buffer.length) {
    const chunk = buffer.subarray(0, await readFully(handle, buffer.subarray(0, sizeBytes - start), start));
    for (let offset = 0; offset < chunk.length; offset += zeroBlock.length) {
      const part = chunk.subarray(offset, offset + zeroBlock.length);
      if (part.equals(zeroBlock)) continue;
      const [at, lastExtent] = [start + offset, extents.at(-1)];
      if (
        lastExtent !== undefined &&
        (lastExtent.at + lastExtent.bytes === at || extents.length >= extentsMax)
      )
        lastExtent.bytes = at + part.length - lastExtent.at;
      else extents.push({ at, bytes: part.length });
    }
  }
  return extents;
}

/** Returns the number of bytes read, which is less than the buffer's length only at the end of the file. */
async function readFully(handle: FileHandle, buffer: Buffer, position: number): Promise<number> {
  let filledBytes = 0;
  while (filledBytes < buffer.length) {
    const { bytesRead } = await handle.read(
      buffer,
      filledBytes,
      buffer.length - filledBytes,
      position + filledBytes,
    );
    if (bytesRead === 0) break;
    filledBytes += bytesRead;
  }
  return filledBytes;
}
