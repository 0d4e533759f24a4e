import { chmod, lstat, readdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { changeOwner, makeFolder, systemCodeOf, type VolumeOwner } from './volume-owner.adapter.js';

/**
 * Checks the path against hostPath's `type`, and creates it if the type says so. Returns Kubernetes' error
 * message, or undefined if the path is valid. Rejects with the system's error if the path cannot be created.
 */
export async function checkHostPath(path: string, type: string): Promise<string | undefined> {
  let stats = await stat(path).catch(ignoreMissing);
  if (stats === undefined && type === 'DirectoryOrCreate') await makeFolder(path);
  if (stats === undefined && type === 'FileOrCreate') {
    await writeFile(path, '', { flag: 'a' });
    await chmod(path, 0o644);
  }
  stats ??= await stat(path).catch(ignoreMissing);
  const checksByType: Readonly<Record<string, readonly [string, boolean | undefined]>> = {
    DirectoryOrCreate: ['a directory', stats?.isDirectory()],
    Directory: ['a directory', stats?.isDirectory()],
    FileOrCreate: ['a file', stats?.isFile()],
    File: ['a file', stats?.isFile()],
    Socket: ['a socket file', stats?.isSocket()],
    CharDevice: ['a character device', stats?.isCharacterDevice()],
    BlockDevice: ['a block device', stats?.isBlockDevice()],
  };
  const [expectedType, matchesType] = checksByType[type] ?? ['of a known type', false];
  return matchesType === true ? undefined : `hostPath type check failed: ${path} is not ${expectedType}`;
}

/**
 * Redirects a hostPath that does not exist on this machine to a directory under the node's data directory.
 * Otherwise all nodes on the machine would share the new directory, and a pod would see the same data on
 * every node.
 */
export async function redirectHostPath(path: string, type: string, nodeDirectory: string): Promise<string> {
  if (!['', 'DirectoryOrCreate'].includes(type) || (await stat(path).catch(ignoreMissing))) return path;
  const root = join(nodeDirectory, 'host-paths');
  const nodePath = join(root, join('/', path));
  await makeFolder(root, 0o700);
  await makeFolder(nodePath);
  return nodePath;
}

/**
 * Creates a missing hostPath without a type as a directory, as containerd does. Returns the path to mount.
 * A kubelet that may not create it, such as a rootless one, uses a directory of its node instead.
 */
export async function ensureUntypedHostPath(path: string, nodeDirectory: string): Promise<string> {
  const isMissing = await lstat(path).then(
    () => false,
    (error) => systemCodeOf(error) === 'ENOENT',
  );
  if (!isMissing) return path;
  return makeFolder(path).then(
    () => path,
    () => redirectHostPath(path, '', nodeDirectory),
  );
}

/**
 * Creates the folder of a volume of the local provisioner. Every user of a pod may write to it (0777, as with
 * Rancher's local-path-provisioner), so its parent is made inaccessible to the other users of the machine. A
 * parent with other files, such as /tmp, cannot be made private; there the folder belongs to the first pod's
 * user and group.
 */
export async function makeProvisionedFolder(path: string, owner: VolumeOwner): Promise<void> {
  if (await makeParentPrivate(dirname(path))) await makeFolder(path, 0o777);
  else if (await makeFolder(path, owner.gid === undefined ? 0o755 : 0o775)) await changeOwner(path, owner);
}

/** Sets the folder's mode to 0700 if it holds only volumes. Returns whether the folder is private. */
async function makeParentPrivate(parent: string): Promise<boolean> {
  await makeFolder(parent, 0o700);
  const { mode, uid } = await stat(parent);
  if ((mode & 0o077) === 0) return true;
  if (uid !== process.getuid?.() || (mode & 0o002) !== 0) return false;
  // The cloud provider keeps its disks next to these volumes.
  const entryNames = (await readdir(parent)).filter((name) => name !== 'disks');
  if (!entryNames.every((name) => name.startsWith('pvc-'))) return false;
  await chmod(parent, 0o700);
  // Migrate volumes that older kubelet versions created to mode 0777. Such volumes have the parent's former
  // mode; any other mode was set by a pod and is kept.
  for (const name of entryNames) {
    const volumeStats = await lstat(join(parent, name)).catch(ignoreMissing);
    if (volumeStats?.uid === uid && volumeStats.mode === mode) await chmod(join(parent, name), 0o777);
  }
  return true;
}

function ignoreMissing(error: unknown): undefined {
  if (systemCodeOf(error) === 'ENOENT' || systemCodeOf(error) === 'ENOTDIR') return undefined;
  throw error;
}
