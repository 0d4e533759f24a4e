import { DiskError, type World } from '@kubelab/world';
import { isWithin } from '../../../machine/mount-table.adapter.js';
import { RuntimeError } from '../../cri.js';
import { readRecord, writeRecord } from '../../process/files.js';
import { runScriptFile } from '../shell.js';

/** Long enough for a large /usr on a slow disk. */
const searchTimeoutMs = 600_000;
const lockWaitMs = 60_000;

/** A path that containers without an image must not see, because root in a container could read it. */
export interface PrivateFile {
  readonly path: string;
  readonly isFolder: boolean;
}

interface Search {
  /** The search does not enter the mounts below these paths. */
  readonly roots: readonly string[];
  readonly skippedFolder: string;
  /** These paths stay visible, with their contents and the folders that contain them. */
  readonly neededPaths: readonly string[];
  /** A folder through which the kubelets of one machine share the result. */
  readonly sharedFolder?: string | undefined;
  /** An older result is still used, but starts a search in the background. With 0, each call waits. */
  readonly maxAgeMs: number;
}

interface SharedResult {
  readonly search: string;
  readonly startedAtMs: number;
  readonly files: PrivateFile[];
}

/**
 * Returns a function that lists the paths that are not world-readable, such as /etc/shadow and servers' keys.
 * The function rejects with RuntimeError. `onNewPaths` gets the paths that the previous search did not find,
 * which are not hidden from the containers that have already started.
 */
export function createPrivateFileFinder(
  world: World,
  search: Search,
  onNewPaths: (paths: readonly string[]) => void,
): () => Promise<PrivateFile[]> {
  const { clock } = world;
  const createdAtMs = clock.nowMs();
  let latest: { readonly files: PrivateFile[]; readonly atMs: number } | undefined;
  let runningSearch: Promise<PrivateFile[]> | undefined;
  const searchAgain = async () => {
    const files = await findOrReuse(world, search, Math.max(createdAtMs, clock.nowMs() - search.maxAgeMs));
    const knownPaths = new Set((latest?.files ?? files).map(({ path }) => path));
    const newPaths = files.map(({ path }) => path).filter((path) => !knownPaths.has(path));
    if (newPaths.length > 0) onNewPaths(newPaths);
    latest = { files, atMs: clock.monotonicMs() };
    return files;
  };
  const recentFiles = () => {
    const reusable = search.maxAgeMs > 0 ? latest : undefined;
    if (reusable !== undefined && clock.monotonicMs() - reusable.atMs < search.maxAgeMs)
      return reusable.files;
    runningSearch ??= searchAgain().finally(() => {
      runningSearch = undefined;
    });
    if (reusable === undefined) return runningSearch;
    // After a failure, the next call waits for a search, and so reports the error.
    runningSearch.catch(() => {
      latest = undefined;
    });
    return reusable.files;
  };
  return async () => {
    const files = await recentFiles();
    // A path that was deleted since the search cannot be a mount point.
    const exists = await Promise.all(files.map(({ path }) => world.disk.exists(path)));
    return files.filter((_, index) => exists[index]);
  };
}

/** Reuses another kubelet's search if it began after `sinceMs`. */
async function findOrReuse(world: World, search: Search, sinceMs: number): Promise<PrivateFile[]> {
  const { disk, clock } = world;
  const { sharedFolder: folder } = search;
  if (folder === undefined) return findPrivateFiles(world, search);
  const path = `${folder}/result.json`;
  await disk.makeDirectory(folder, { private: true });
  // The holder may be a paused kubelet, for which this one must not wait any longer.
  const lock = await disk.lock(folder, { holder: world.host, waitMs: lockWaitMs }).catch((error) => {
    if (!(error instanceof DiskError && error.code === 'inUse')) throw error;
  });
  try {
    const shared = await readRecord<SharedResult>(world, path);
    const own = { search: JSON.stringify(search), startedAtMs: clock.nowMs() };
    const isRecent = shared && sinceMs < shared.startedAtMs && shared.startedAtMs <= own.startedAtMs;
    if (isRecent && shared.search === own.search) return shared.files;
    const files = await findPrivateFiles(world, search);
    await writeRecord(world, path, { ...own, files });
    return files;
  } finally {
    await lock?.release();
  }
}

async function findPrivateFiles(world: World, search: Search): Promise<PrivateFile[]> {
  const { roots, skippedFolder, neededPaths } = search;
  const isNeeded = (path: string): boolean => neededPaths.some((neededPath) => isWithin(path, neededPath));
  const searchedRoots = roots.filter((root) => !isNeeded(root));
  if (searchedRoots.length === 0) return [];
  const output = await runScriptFile(
    world,
    'find-private-files.sh',
    [skippedFolder, ...searchedRoots],
    'looking for private files',
    searchTimeoutMs,
  );
  const entries = output.split('\0');
  if (entries.pop() !== 'end')
    throw new RuntimeError(
      `the host has too many private files to hide them from a built-in image, such as ${entries.at(-1)?.slice(1)}; make their whole folder private, or use an image from a registry`,
    );
  const files = [...new Set(entries)]
    .map((entry) => ({ path: entry.slice(1), isFolder: entry.startsWith('d') }))
    .filter(({ path }) => !isNeeded(path) && !neededPaths.some((neededPath) => isWithin(neededPath, path)));
  return files.filter((file) => !files.some((other) => other !== file && isWithin(file.path, other.path)));
}
