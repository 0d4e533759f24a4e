import { DiskError, type World } from '@kubelab/world';
import { podLogFolders } from '../pod/volumes/node-root.adapter.js';
import type { VarLogReader } from './http-endpoints.js';

/** A response is a single message of at most 8 MiB, so only the tail of a longer file is returned. */
const fileBytesMax = 7 * 2 ** 20;

/**
 * Reads a node's /var/log for the kubelet's /logs/ endpoint. `listFiles` maps the served paths to log files.
 * A requested path is only used as a key in that map, which rules out path traversal.
 */
export function createVarLogReader(
  world: World,
  listFiles: () => Promise<ReadonlyMap<string, string>>,
): VarLogReader {
  return async (path) => {
    const files = await listFiles();
    const file = files.get(path);
    if (file !== undefined) return readFileTail(world, file);
    const folderPrefix = path === '' ? '' : `${path}/`;
    const pathsInFolder = [...podLogFolders.map((name) => `${name}/`), ...files.keys()].filter((entryPath) =>
      entryPath.startsWith(folderPrefix),
    );
    const childNames = pathsInFolder.flatMap(
      (entryPath) => /^[^/]+\/?/.exec(entryPath.slice(folderPrefix.length))?.[0] ?? [],
    );
    return pathsInFolder.length === 0 ? undefined : [...new Set(childNames)].sort();
  };
}

/** Returns undefined if the log has just been removed. */
async function readFileTail({ disk }: World, path: string): Promise<Uint8Array | undefined> {
  try {
    const bytes = await disk.readFile(path);
    return bytes.length <= fileBytesMax ? bytes : bytes.subarray(bytes.indexOf(0x0a, -fileBytesMax) + 1);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'notFound') return undefined;
    throw error;
  }
}
