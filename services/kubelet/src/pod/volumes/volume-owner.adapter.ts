import { constants } from 'node:fs';
import { chmod, chown, lchown, mkdir, open, readdir, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Pod } from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import { hasSingleUserId } from '../../machine/user-ids.adapter.js';

/**
 * Whether the kubelet may chown files. If not, every container runs as the kubelet's user or as a user mapped
 * to it, and so already owns the files of its volumes.
 */
const mayChangeOwners = () => process.platform === 'linux' && process.getuid?.() === 0 && !hasSingleUserId();

/**
 * O_PATH of open(2), for which Node.js has no constant. It refers to a file without opening it, which is safe
 * for pipes and devices.
 */
const pathOnlyFlag = 0o10000000;

/** Kubernetes' fsUser and fsGroup. */
export interface VolumeOwner {
  /**
   * Set if all containers and init containers have the same runAsUser. Within projected volumes, only
   * credential files are owned by this user.
   */
  readonly uid: number | undefined;
  readonly gid: number | undefined;
}

export function volumeOwnerOf({ spec }: Pod): VolumeOwner {
  const { runAsUser, fsGroup } = spec?.securityContext ?? {};
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const userIds = new Set(containers.map(({ securityContext }) => securityContext?.runAsUser ?? runAsUser));
  const [uid] = userIds;
  return { uid: userIds.size === 1 ? uid : undefined, gid: fsGroup };
}

/** Returns `owner`, or undefined ids if the kubelet lacks the privilege to chown files. */
export function effectiveOwner(owner: VolumeOwner): VolumeOwner {
  return mayChangeOwners() ? owner : { uid: undefined, gid: undefined };
}

/**
 * Runs chown, leaving undefined ids unchanged. Rejects with an explanation if an id is not mapped in the
 * cluster's user namespace.
 */
export async function changeOwner(path: string, { uid, gid }: VolumeOwner): Promise<void> {
  if (uid === undefined && gid === undefined) return;
  try {
    await chown(path, uid ?? -1, gid ?? -1);
  } catch (error) {
    if (systemCodeOf(error) !== 'EINVAL') throw error;
    const idDescriptions = [
      uid === undefined ? [] : `runAsUser ${uid}`,
      gid === undefined ? [] : `fsGroup ${gid}`,
    ];
    const message = `${idDescriptions.flat().join(' or ')} is outside the ID range that /etc/subuid and /etc/subgid give this cluster's user`;
    throw Object.assign(new Error(message, { cause: error }), { code: 'EINVAL' });
  }
}

/**
 * Creates a folder with this mode and missing parents with 0755, whatever the umask is. Returns false if the
 * folder exists, which then keeps its mode.
 */
export async function makeFolder(path: string, mode = 0o755, hasParent = false): Promise<boolean> {
  try {
    await mkdir(path, { mode });
  } catch (error) {
    if (systemCodeOf(error) === 'EEXIST') return false;
    if (systemCodeOf(error) !== 'ENOENT') throw error;
    // Below /proc, mkdir fails with ENOENT although the parent exists.
    if (hasParent) throw error;
    await makeFolder(dirname(path));
    return makeFolder(path, mode, true);
  }
  await chmod(path, mode);
  return true;
}

/**
 * Creates the directory, which all users of the pod may write to, as in Kubernetes. With fsGroup, the
 * directory and new files in it belong to that group. Idempotent.
 */
export async function makeEmptyDir(directory: string, { gid }: VolumeOwner, mode = 0o777): Promise<void> {
  if (!(await makeFolder(directory, mode)) || gid === undefined) return;
  try {
    await applyFsGroup(directory, gid, 'Always');
  } catch (error) {
    await rmdir(directory);
    throw error;
  }
}

/** Creates an empty file that any user may write to. */
export async function makeTerminationLog(path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, '');
  await chmod(path, 0o666);
}

/**
 * Recursively sets a writable volume's group to fsGroup, grants the group read and write access, and sets
 * setgid on folders (SetVolumeOwnership in Kubernetes' pkg/volume). The top folder changes last, so that the
 * policy OnRootMismatch repeats an interrupted change.
 */
export async function applyFsGroup(directory: string, gid: number, policy: string): Promise<void> {
  const rootStats = await stat(directory);
  if (policy === 'OnRootMismatch' && rootStats.gid === gid && (rootStats.mode & 0o2770) === 0o2770) return;
  await applyFsGroupRecursively(Buffer.from(`${directory}/.`), gid);
}

/**
 * Each file is reached through the descriptor of its folder, so no link leads out of the volume. Paths are
 * bytes, because names need not be UTF-8.
 */
async function applyFsGroupRecursively(path: Buffer, gid: number): Promise<void> {
  const file = await open(path, pathOnlyFlag | constants.O_NOFOLLOW);
  try {
    const fdPath = `/proc/self/fd/${file.fd}`;
    const stats = await file.stat();
    if (stats.isSymbolicLink()) return await lchown(path, -1, gid).catch(ignoreUnchangeable);
    for (const name of stats.isDirectory() ? await readdir(fdPath, { encoding: 'buffer' }) : [])
      await applyFsGroupRecursively(Buffer.concat([Buffer.from(`${fdPath}/`), name]), gid).catch(
        ignoreUnchangeable,
      );
    await changeOwner(fdPath, { uid: undefined, gid });
    await chmod(fdPath, (stats.mode & 0o7777) | (stats.isDirectory() ? 0o2770 : 0o660));
  } finally {
    await file.close();
  }
}

/** As in Kubernetes, a file that cannot be changed, such as root's lost+found, does not stop the pod. */
function ignoreUnchangeable(error: unknown): void {
  if (!['EPERM', 'EACCES', 'EROFS', 'ENOENT'].includes(systemCodeOf(error) ?? '')) throw error;
}

/** Returns the code of a system error, such as ENOENT. */
export function systemCodeOf(error: unknown): string | undefined {
  const { code } = propertiesOf(error);
  return typeof code === 'string' && /^E[A-Z0-9]+$/.test(code) ? code : undefined;
}
