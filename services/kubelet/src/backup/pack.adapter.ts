import { constants, type Stats } from 'node:fs';
import { type FileHandle, lstat, open, opendir, readlink } from 'node:fs/promises';
import { quoteTarName } from '@kubelab/registry';
import { codeOf } from '@kubelab/world/helpers';
import type { BackupWarning } from './contract.js';
import { dataGapWarning, headerOf, packFile } from './pack-file.adapter.js';
import { tarHeader } from './tar-header.js';

/**
 * The maximum number of hard-linked files that are tracked. Beyond this limit, each link is stored as a full
 * copy.
 */
const linkedFilesMax = 100_000;
/**
 * The longest path in an archive. A restore prepends the volume's folder, and the result must fit into
 * PATH_MAX (4,096 bytes).
 */
const pathBytesMax = 3_072;
const openFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/**
 * Error codes that mean that a pod has deleted the entry, or replaced it by one of another type, since its
 * folder was listed.
 */
const entryChangedCodes = ['ENOENT', 'ELOOP', 'EINVAL', 'ENXIO'];

interface WalkState {
  readonly startedAtMs: number;
  /** Maps each file with several hard links to the first path under which it was packed. */
  readonly pathByInode: Map<string, string>;
}

interface OpenedFile {
  readonly source: Buffer;
  readonly path: string;
  readonly handle: FileHandle;
  readonly stats: Stats;
}

type ArchiveChunks = AsyncGenerator<Buffer | BackupWarning>;

/** Yields a folder as the entries of a tar archive below `name`. Sockets, pipes and devices are left out. */
export function packFolder(folder: string, name: string): ArchiveChunks {
  // Rounds up, because the times of files have fractions of a millisecond.
  return packEntry(Buffer.from(folder), name, { startedAtMs: Date.now() + 1, pathByInode: new Map() });
}

const ignoreIfChanged = (path: string) => (error: unknown) => {
  if (!entryChangedCodes.includes(codeOf(error)))
    throw new Error(`cannot read ${quoteTarName(path)}: ${codeOf(error)}`);
  return undefined;
};

const removedWarning = (path: string) => dataGapWarning(path, 'was removed or renamed before it was read');

async function* packEntry(source: Buffer, path: string, walk: WalkState): ArchiveChunks {
  if (path.length > pathBytesMax)
    throw new Error(`a path is longer than ${pathBytesMax} bytes: ${quoteTarName(path.slice(0, 200))}...`);
  const linkStats = await lstat(source).catch(ignoreIfChanged(path));
  if (linkStats === undefined) return yield removedWarning(path);
  if (linkStats.isSymbolicLink()) {
    const target = await readlink(source, 'latin1').catch(ignoreIfChanged(path));
    if (target === undefined) return yield removedWarning(path);
    return yield* asHardLink(path, linkStats, walk) ?? [
      tarHeader({ ...headerOf(path, linkStats), type: 'symlink', target }),
    ];
  }
  // `isGap` is false, because skipping these entries loses no data.
  if (!(linkStats.isFile() || linkStats.isDirectory()))
    return yield {
      isGap: false,
      text: `${quoteTarName(path)} was skipped: it is a socket, a pipe or a device`,
    };
  const handle = await open(source, openFlags).catch(ignoreIfChanged(path));
  if (handle === undefined) return yield removedWarning(path);
  try {
    const openedFile = { source, path, handle, stats: await handle.stat() };
    if (openedFile.stats.isFile())
      yield* asHardLink(path, openedFile.stats, walk) ?? packFile(handle, path, openedFile.stats);
    else if (openedFile.stats.isDirectory()) yield* packDirectory(openedFile, walk);
    else yield removedWarning(path);
  } finally {
    await handle.close();
  }
}

async function* packDirectory({ source, path, handle, stats }: OpenedFile, walk: WalkState): ArchiveChunks {
  yield tarHeader({ ...headerOf(path, stats), type: 'directory' });
  // Read through the open descriptor. A pod could replace the folder with a link that leads out of the
  // volume.
  const directoryPath = process.platform === 'linux' ? Buffer.from(`/proc/self/fd/${handle.fd}`) : source;
  const entries = await opendir(directoryPath, { encoding: 'latin1' }).catch(ignoreIfChanged(path));
  if (entries === undefined) return yield removedWarning(path);
  for await (const { name } of entries)
    yield* packEntry(
      Buffer.concat([directoryPath, Buffer.from(`/${name}`, 'latin1')]),
      `${path}/${name}`,
      walk,
    );
  const { mtimeMs } = await handle.stat();
  // A change before the folder was opened counts too: a file may have moved to a folder that was already
  // packed.
  if (mtimeMs !== stats.mtimeMs || (mtimeMs >= walk.startedAtMs && mtimeMs <= Date.now() + 1))
    yield dataGapWarning(path, 'gained or lost files while the volume was being read');
}

/**
 * Returns a hard link entry if the inode is already packed. Otherwise records the inode, and returns
 * undefined.
 */
function asHardLink(path: string, stats: Stats, { pathByInode }: WalkState): Buffer[] | undefined {
  // The key includes the birth time, because the inodes of deleted files are reused.
  const inode = `${stats.dev} ${stats.ino} ${stats.birthtimeMs}`;
  const target = pathByInode.get(inode);
  // A folder that changes can list a name twice, and a link to itself could not be restored.
  if (target === path) return [];
  if (target !== undefined) return [tarHeader({ ...headerOf(path, stats), type: 'link', target })];
  if (stats.nlink > 1 && pathByInode.size < linkedFilesMax) pathByInode.set(inode, path);
  return undefined;
}
