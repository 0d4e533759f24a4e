import { constants } from 'node:fs';
import { open, readlink, realpath } from 'node:fs/promises';
import { ConfigError } from '../sources/env.js';
import { systemCodeOf } from './volume-owner.adapter.js';

const fileBytesMax = 2 ** 20;

/**
 * Reads a file that a container has written to a volume. Returns undefined if there is none. Rejects with
 * ConfigError if it is too large, is not a regular file, or if a link leads out of the volume.
 */
export async function readVolumeText(directory: string, path: string): Promise<string | undefined> {
  const readError = (reason: string) => new ConfigError(`cannot read the file "${path}": ${reason}`);
  try {
    const volumePath = await realpath(directory);
    const requireInVolume = (realPath: string) => {
      if (!realPath.startsWith(`${volumePath}/`)) throw readError('it points outside the volume');
      return realPath;
    };
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    const file = await open(requireInVolume(await realpath(`${volumePath}/${path}`)), flags);
    try {
      // Check the opened file again: a running container may have replaced a folder with a symlink since
      // realpath().
      if (process.platform === 'linux') requireInVolume(await readlink(`/proc/self/fd/${file.fd}`));
      const stat = await file.stat();
      if (!stat.isFile() || stat.size > fileBytesMax)
        throw readError('it must be a regular file of at most 1 MiB');
      const { buffer, bytesRead } = await file.read(Buffer.alloc(stat.size), 0, stat.size, 0);
      return buffer.toString('utf8', 0, bytesRead);
    } finally {
      await file.close();
    }
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === 'ENOENT') return undefined;
    throw code === undefined ? error : readError(code);
  }
}
