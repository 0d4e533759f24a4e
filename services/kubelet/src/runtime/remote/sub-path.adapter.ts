import { constants } from 'node:fs';
import { mkdir, open, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { World } from '@kubelab/world';
import type { Mount } from '../cri.js';
import { runMountTool } from '../mounts.adapter.js';

/** The folder for subPath mounts in the kubelet's data directory. */
export const subPathsFolder = 'subpaths';

/**
 * Bind-mounts a volume's subPath at `target`. The CRI runtime is given `target` instead of the subPath,
 * because it would follow symlinks in the volume. Each folder is opened relative to its parent and without
 * following links, so a container cannot escape from the volume by replacing a folder with a link meanwhile.
 * `target` must not be a mount point already: creating it as an empty file would truncate the mounted file.
 */
export async function bindSubPath(
  world: World,
  { volume, path }: NonNullable<Mount['subPath']>,
  target: string,
): Promise<void> {
  let currentHandle = await open(volume, constants.O_DIRECTORY);
  try {
    for (const name of path.split('/').filter((part) => part !== '')) {
      const parentHandle = currentHandle;
      const childPath = join(`/proc/self/fd/${parentHandle.fd}`, name);
      currentHandle = await open(childPath, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
      await parentHandle.close();
    }
    const source = `/proc/${process.pid}/fd/${currentHandle.fd}`;
    if ((await stat(source)).isDirectory()) await mkdir(target, { recursive: true });
    else await writeFile(target, '');
    await runMountTool(world, 'mount', ['--bind', source, target]);
  } finally {
    await currentHandle.close();
  }
}
