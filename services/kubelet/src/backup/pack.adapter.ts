import { constants, type Stats } from 'node:fs';
import { type FileHandle, lstat, open, opendir, readlink } from 'node:fs/promises';
import { shown } from '@kubelab/registry';
import { type Header, padding, tarHeader } from './tar-header.js';

const pieceBytes = 256 * 1024;
/** Limit of tracked files with hard links. Further ones are stored once for each of their names. */
const linkedFilesMax = 100_000;
/** Leaves room for the volume's folder in the 4,096 bytes that a path can have when it is restored. */
const pathBytesMax = 3_072;
const openFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/**
 * Error codes that mean that a pod has deleted the entry, or replaced it by one of another type, since its
 * folder was listed.
 */
const changedCodes = ['ENOENT', 'ELOOP', 'EINVAL', 'ENXIO'];

export const codeOf = (error: unknown): string => String(Object(error).code);

/** Yields a folder as the entries of a tar archive below `name`. Sockets, pipes and devices are left out. */
export function packFolder(folder: string, name: string): AsyncGenerator<Buffer> {
  return pack(Buffer.from(folder), name, new Map());
}

/** `linked` maps each file with several hard links to the first path under which it was packed. */
async function* pack(source: Buffer, path: string, linked: Map<string, string>): AsyncGenerator<Buffer> {
  const ignoreChanged = (error: unknown) => {
    if (!changedCodes.includes(codeOf(error)))
      throw new Error(`cannot read ${shown(path)}: ${codeOf(error)}`);
    return undefined;
  };
  if (path.length > pathBytesMax)
    throw new Error(`a path is longer than ${pathBytesMax} bytes: ${shown(path.slice(0, 200))}...`);
  const found = await lstat(source).catch(ignoreChanged);
  if (found?.isSymbolicLink() === true) {
    const target = await readlink(source, 'latin1').catch(ignoreChanged);
    if (target !== undefined) yield tarHeader({ ...headerOf(path, found), type: 'symlink', target });
    return;
  }
  if (found === undefined || !(found.isFile() || found.isDirectory())) return;
  const handle = await open(source, openFlags).catch(ignoreChanged);
  if (handle === undefined) return;
  try {
    const stats = await handle.stat();
    if (stats.isFile()) yield* packFile(handle, { path, stats, linked });
    if (!stats.isDirectory()) return;
    yield tarHeader({ ...headerOf(path, stats), type: 'directory' });
    // Read through the open descriptor. A pod could replace the folder with a link that leads out of the
    // volume.
    const inside = process.platform === 'linux' ? Buffer.from(`/proc/self/fd/${handle.fd}`) : source;
    for await (const { name } of (await opendir(inside, { encoding: 'latin1' }).catch(ignoreChanged)) ?? [])
      yield* pack(Buffer.concat([inside, Buffer.from(`/${name}`, 'latin1')]), `${path}/${name}`, linked);
  } finally {
    await handle.close();
  }
}

function headerOf(path: string, { mode, uid, gid, mtimeMs }: Stats): Omit<Header, 'type'> {
  return { path, mode, uid, gid, mtimeSeconds: mtimeMs / 1_000 };
}

/** A file that grows meanwhile is cut, and one that shrinks is filled with zeros. */
async function* packFile(
  handle: FileHandle,
  { path, stats, linked }: { path: string; stats: Stats; linked: Map<string, string> },
): AsyncGenerator<Buffer> {
  // The key includes the birth time, because the inodes of deleted files are reused.
  const inode = `${stats.dev} ${stats.ino} ${stats.birthtimeMs}`;
  const target = linked.get(inode);
  if (target !== undefined) {
    yield tarHeader({ ...headerOf(path, stats), type: 'link', target });
    return;
  }
  if (stats.nlink > 1 && linked.size < linkedFilesMax) linked.set(inode, path);
  yield tarHeader({ ...headerOf(path, stats), type: 'file', sizeBytes: stats.size });
  for (let at = 0; at < stats.size; at += pieceBytes) {
    const piece = Buffer.alloc(Math.min(pieceBytes, stats.size - at));
    await handle.read(piece, 0, piece.length, at);
    yield piece;
  }
  yield padding(stats.size);
}
