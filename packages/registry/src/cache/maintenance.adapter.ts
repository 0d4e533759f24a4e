// Opens the on-disk cache of image layers, reports its size, and evicts the least recently used entries. Each
// process that opens the cache (a "run") gets a locked scratch folder in it.

import { chmod, lstat, mkdir, mkdtemp, readdir, readFile, realpath } from 'node:fs/promises';
import { type Disk, DiskError, type FolderLock } from '@kubelab/world';
import {
  type CacheBinding,
  type CacheSettings,
  type CacheUsage,
  type EntryKind,
  entryKinds,
  type OpenCache,
  type RemoveFolder,
} from './contract.js';
import { warningFile } from './entries.adapter.js';
import { discard, evict, ignoreMissing, listEntries } from './eviction.adapter.js';

/** The cache's root folder. The suffix is the version of the on-disk format. */
const rootName = 'layers-1';
/** How the lock's holder is described in error messages. */
const holder = 'a user of the image cache';
const lockWaitMs = 10_000;

/** Creates the cache if it is missing. Rejects if it is not writable, or belongs to another user. */
export async function openCache(
  disk: Disk,
  { directory, bytesMax }: CacheSettings,
  removeFolder: RemoveFolder,
): Promise<OpenCache> {
  await disk.makeDirectory(directory);
  const root = `${await realpath(directory)}/${rootName}`;
  await makePrivate(root, removeFolder);
  for (const name of [...entryKinds, 'runs']) await disk.makeDirectory(`${root}/${name}`);
  const { binding, lock } = await beginRun(disk, { root, bytesMax });
  const { scratch } = binding;
  const trimCache = async (): Promise<void> => {
    await evict(binding, bytesMax);
    for (const entry of await readdir(scratch, { withFileTypes: true }))
      if (entry.isDirectory()) await removeFolder(`${scratch}/${entry.name}`);
  };
  await trimCache().catch(async (error) => {
    await lock.release();
    throw error;
  });
  const close = async (): Promise<string | undefined> => {
    try {
      await trimCache();
      const warnings = await readFile(`${scratch}/${warningFile}`, 'utf8').catch(ignoreMissing);
      return warnings && summarizeWarnings(warnings);
    } finally {
      await lock.release();
      await disk.remove(scratch);
    }
  };
  return { binding, close };
}

const shownWarningsMax = 5;

function summarizeWarnings(lines: string): string {
  const warnings = [...new Set(lines.trimEnd().split('\n'))];
  const omittedCount = warnings.length - shownWarningsMax;
  return (
    warnings.slice(0, shownWarningsMax).join('; ') + (omittedCount > 0 ? `; and ${omittedCount} more` : '')
  );
}

export async function cacheUsage(directory: string): Promise<CacheUsage> {
  const entries = await listEntries(`${directory}/${rootName}`);
  const bytesOf = (kind: EntryKind): number =>
    entries.reduce((sum, { key, sizeBytes = 0 }) => sum + (key.startsWith(kind) ? sizeBytes : 0), 0);
  return { downloadedBytes: bytesOf('downloaded'), unpackedBytes: bytesOf('unpacked') };
}

async function makePrivate(root: string, removeFolder: RemoveFolder): Promise<void> {
  await mkdir(root, { recursive: true, mode: 0o700 });
  const stats = await lstat(root);
  if (!stats.isDirectory() || stats.uid !== (process.getuid?.() ?? stats.uid))
    throw new DiskError('permission', root, `${root} is a link, or belongs to another user`);
  await chmod(root, 0o700);
  // If other users had write access, they could have forged unpacked layers and their checksums, so those
  // layers are deleted. Downloaded blobs stay, because their digests cannot be forged.
  if ((stats.mode & 0o022) !== 0) await removeFolder(`${root}/unpacked`);
}

/**
 * Creates and locks a scratch folder, and moves the scratch folders of killed processes into it for deletion.
 */
async function beginRun(
  disk: Disk,
  { root, bytesMax }: Omit<CacheBinding, 'scratch'>,
): Promise<{ binding: CacheBinding; lock: FolderLock }> {
  // Without this lock, a scratch folder that is not locked yet would look abandoned.
  const rootLock = await disk.lock(root, { holder, waitMs: lockWaitMs });
  try {
    const existingRuns = await readdir(`${root}/runs`);
    const binding = { root, bytesMax, scratch: await mkdtemp(`${root}/runs/run-`) };
    for (const name of existingRuns)
      if (await isAbandoned(disk, `${root}/runs/${name}`)) await discard(binding, `runs/${name}`);
    return { binding, lock: await disk.lock(binding.scratch, { holder, waitMs: 0 }) };
  } finally {
    await rootLock.release();
  }
}

async function isAbandoned(disk: Disk, scratch: string): Promise<boolean> {
  try {
    await (await disk.lock(scratch, { holder, waitMs: 0 })).release();
    return true;
  } catch (error) {
    if (error instanceof DiskError) return error.code !== 'inUse';
    throw error;
  }
}
