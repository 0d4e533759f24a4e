import { closeSync, openSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/**
 * The maximum length of a Unix socket path on macOS; Linux allows 107. Node.js 20 cuts longer paths off
 * without an error.
 */
const pathBytesMax = 103;

/**
 * Returns an equivalent socket path that fits the system's length limit. The path is valid until `release()`.
 * On Linux, a long path is shortened by opening its folder and using /proc/self/fd/N/NAME. Throws if the path
 * cannot be shortened.
 */
export function shortSocketPath(path: string): { readonly path: string; release(): void } {
  if (Buffer.byteLength(path) <= pathBytesMax) return { path, release: () => undefined };
  const name = basename(path);
  if (process.platform !== 'linux' || Buffer.byteLength(`/proc/self/fd/1000000/${name}`) > pathBytesMax)
    throw new Error(
      `the path of a Unix socket can have at most ${pathBytesMax} bytes; choose a shorter one than ${path}`,
    );
  const folderFd = openSync(dirname(path), 'r');
  return { path: `/proc/self/fd/${folderFd}/${name}`, release: () => closeSync(folderFd) };
}
