import type { World } from '@kubelab/world';
import { isWithin } from '../../../machine/mount-table.adapter.js';
import { RuntimeError } from '../../cri.js';
import { runScriptFile } from '../shell.js';

/** Long enough for a large /usr on a slow disk. */
const searchTimeoutMs = 600_000;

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
}

/**
 * Returns a function that lists the paths that are not world-readable, such as /etc/shadow and servers' keys.
 * The search can take seconds, so it runs only once, on the first call. The function rejects with
 * RuntimeError, and then searches again on the next call.
 */
export function createPrivateFileFinder(world: World, search: Search): () => Promise<PrivateFile[]> {
  let result: Promise<PrivateFile[]> | undefined;
  return async () => {
    result ??= findPrivateFiles(world, search).catch((error: unknown) => {
      result = undefined;
      throw error;
    });
    const files = await result;
    // A path that was deleted since the search cannot be a mount point.
    const exists = await Promise.all(files.map(({ path }) => world.disk.exists(path)));
    return files.filter((_, index) => exists[index]);
  };
}

async function findPrivateFiles(world: World, search: Search): Promise<PrivateFile[]> {
  const { roots, skippedFolder, neededPaths } = search;
  const isNeeded = (path: string): boolean => neededPaths.some((neededPath) => isWithin(path, neededPath));
  const output = await runScriptFile(
    world,
    'find-private-files.sh',
    [skippedFolder, ...roots.filter((root) => !isNeeded(root))],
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
