import { readFile, realpath } from 'node:fs/promises';
import { codeOf } from '@kubelab/world/helpers';

/** A line of /proc/PID/mountinfo. */
export interface MountEntry {
  readonly path: string;
  /** The options of the mount itself, such as `ro` and `nosuid`. */
  readonly options: readonly string[];
  /** The device, or a word such as `overlay`. */
  readonly source?: string | undefined;
}

/** Returns the mounts that this process sees. If a path has several mounts, the last mount is on top. */
export async function readMountTable(): Promise<MountEntry[]> {
  const lines = (await readFile('/proc/self/mountinfo', 'utf8')).trim().split('\n');
  return lines.map((line) => {
    const [path = '', options = ''] = line.split(' ').slice(4);
    // Whitespace and backslashes in paths are escaped in octal (proc_pid_mountinfo(5)).
    const unescapedPath = path.replace(/\\([0-7]{3})/g, (_, octal) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
    return { path: unescapedPath, options: options.split(','), source: line.split(' - ')[1]?.split(' ')[1] };
  });
}

/** Whether `path` is `folder` or something in it. Both are absolute and normalized. */
export const isWithin = (path: string, folder: string): boolean =>
  folder === '/' || `${path}/`.startsWith(`${folder}/`);

/**
 * Returns the options that a remount of the path has to repeat. They protect the host, and a user namespace
 * may not drop them (mount_namespaces(7)). Returns an empty list if the path does not exist.
 */
export async function findLockedOptions(table: readonly MountEntry[], path: string): Promise<string[]> {
  const resolvedPath = await realpath(path).catch((error) => {
    if (codeOf(error) !== 'ENOENT') throw error;
  });
  if (resolvedPath === undefined) return [];
  const enclosingMounts = table.filter((mount) => isWithin(resolvedPath, mount.path));
  const { options = [] } = enclosingMounts.sort((a, b) => a.path.length - b.path.length).at(-1) ?? {};
  return options.filter((option) => ['ro', 'nosuid', 'nodev', 'noexec'].includes(option));
}
