import { constants } from 'node:fs';
import { mkdir, open, realpath } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import type { Container } from '@kubelab/api';
import { messageOf } from '@kubelab/world/helpers';
import type { Mount } from '../../runtime/cri.js';
import { ConfigError } from '../sources/env.js';
import { absolutePath } from '../spec.js';
import { systemCodeOf } from './volume-owner.adapter.js';

/**
 * Creates the folders of subPaths that do not exist, and returns the mounts with their `subPath`. Rejects
 * with ConfigError if a subPath resolves outside its volume, which a container could arrange with a symlink.
 */
export async function makeSubPaths(
  { name: containerName, volumeMounts = [] }: Container,
  mounts: readonly Mount[],
  directories: ReadonlyMap<string, string>,
): Promise<Mount[]> {
  const preparedMounts: Mount[] = [];
  for (const mount of mounts) {
    const { containerPath, hostPath } = mount;
    const { name = '' } =
      volumeMounts.find(({ mountPath }) => absolutePath(mountPath) === containerPath) ?? {};
    const directory = directories.get(name);
    if (directory === undefined || directory === hostPath) {
      preparedMounts.push(mount);
      continue;
    }
    const subPathError = (reason: string) =>
      new ConfigError(
        `failed to prepare subPath for volumeMount "${name}" of container "${containerName}": ${reason}`,
      );
    const volumePath = await realpath(directory);
    const { path: realPath, exists } = await resolveLinks(hostPath).catch((error) => {
      throw subPathError(messageOf(error));
    });
    const path = relative(volumePath, realPath);
    if (path === '..' || path.startsWith('../')) throw subPathError('it points outside the volume');
    if (!exists)
      await makeFolders(volumePath, path).catch((error) => {
        throw subPathError(messageOf(error));
      });
    // Pass the unresolved `directory`, which is resolved again when the container starts. It may be the link
    // to a disk, which breaks if the disk is detached meanwhile.
    preparedMounts.push({ ...mount, subPath: { volume: directory, path } });
  }
  return preparedMounts;
}

/** Resolves the links in the part of the path that exists. */
async function resolveLinks(path: string): Promise<{ readonly path: string; readonly exists: boolean }> {
  try {
    return { path: await realpath(path), exists: true };
  } catch (error) {
    if (systemCodeOf(error) !== 'ENOENT') throw error;
    return { path: join((await resolveLinks(dirname(path))).path, basename(path)), exists: false };
  }
}

/**
 * Creates the folders of `path` in the volume, with the volume's mode. Each folder is opened relative to its
 * parent and without following links. So a container cannot escape from the volume by replacing a folder with
 * a link meanwhile.
 */
async function makeFolders(volumePath: string, path: string): Promise<void> {
  if (process.platform !== 'linux') {
    await mkdir(join(volumePath, path), { recursive: true });
    return;
  }
  let folder = await open(volumePath, constants.O_DIRECTORY);
  try {
    const mode = (await folder.stat()).mode & 0o7777;
    for (const name of path.split('/')) {
      const childPath = `/proc/self/fd/${folder.fd}/${name}`;
      const isNew = await mkdir(childPath).then(
        () => true,
        (error) => (systemCodeOf(error) === 'EEXIST' ? false : Promise.reject(error)),
      );
      const parent = folder;
      folder = await open(childPath, constants.O_DIRECTORY | constants.O_NOFOLLOW);
      await parent.close();
      if (isNew) await folder.chmod(mode);
    }
  } finally {
    await folder.close();
  }
}
