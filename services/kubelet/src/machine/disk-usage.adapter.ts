import { lstat, opendir } from 'node:fs/promises';

/** The walk stops after this many entries; the remaining files are not measured. */
const entriesMax = 100_000;
const blockBytes = 512;

/**
 * Returns the disk space that a folder and everything below it takes, like `du -x`: only files of the same
 * file system, without following links. Returns 0 if the folder does not exist.
 */
export async function diskUse(folder: string): Promise<number> {
  const rootStats = await lstat(folder).catch(() => undefined);
  if (rootStats === undefined) return 0;
  let bytes = 0;
  let entryCount = 0;
  const pendingFolders = [folder];
  for (
    let path = pendingFolders.pop();
    path !== undefined && entryCount < entriesMax;
    path = pendingFolders.pop()
  ) {
    // A folder that disappears during the walk counts as empty.
    const directory = await opendir(path).catch(() => undefined);
    if (directory === undefined) continue;
    for await (const { name } of directory) {
      const entryPath = `${path}/${name}`;
      const stats = await lstat(entryPath).catch(() => undefined);
      if (stats === undefined || stats.dev !== rootStats.dev) continue;
      entryCount += 1;
      bytes += stats.blocks * blockBytes;
      if (stats.isDirectory()) pendingFolders.push(entryPath);
    }
  }
  return bytes;
}
