import { chmod, lstat, mkdir, readdir, realpath, rename, rm } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { ImageStore } from '@kubelab/registry';
import { syncFileSystem } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import { isVolumePath, loadedImagesPath, type VolumeFolders } from './contract.js';
import { installImages, packLoadedImages, verifyImages } from './images.adapter.js';
import { packFolder } from './pack.adapter.js';
import { unpackFolder } from './unpack.adapter.js';

export interface VolumeRoots {
  /** The parent folder of the local provisioner's volumes. */
  readonly volumes: string | undefined;
  /** The parent folder of the cloud provider's disks. */
  readonly disks: string | undefined;
  readonly nodeDirectoryOf: (node: string) => string;
  readonly images: ImageStore;
}

/**
 * Implements backup and restore of volumes on the node's file system. A restore unpacks into a staging
 * folder (`stage`), which then replaces the volume's folder (`install`). `provide` creates an empty volume.
 */
export function volumeFolders(roots: VolumeRoots): VolumeFolders {
  const pathsOf = (volume: string) => {
    if (!isVolumePath(volume)) throw new Error(`${JSON.stringify(volume)} is not a valid volume path`);
    const [kind, name] = [dirname(volume), basename(volume)];
    const root = {
      volumes: roots.volumes,
      disks: roots.disks,
      'host-paths': roots.nodeDirectoryOf(name),
      images: roots.images.directory,
    }[kind];
    if (root === undefined)
      throw new Error(`cannot back up or restore ${volume}: this kubelet has no directory for ${kind}`);
    // The folders are siblings, so that a rename never crosses file systems.
    const pathWithPrefix = (prefix: string) => `${root}/${prefix}${kind === 'host-paths' ? kind : name}`;
    return {
      root,
      folder: pathWithPrefix(''),
      stagingFolder: pathWithPrefix('.staged-'),
      replacedFolder: pathWithPrefix('.replaced-'),
    };
  };
  return {
    read: async function* (volume, recordedPath) {
      if (volume === loadedImagesPath) return yield* packLoadedImages(roots.images);
      const { folder } = pathsOf(volume);
      // If the folder is a symbolic link, follow it, as pods do.
      // A warning with `isGap` means that data is missing from the backup.
      const realPath = await realpathIfExists(folder);
      if (realPath !== undefined) yield* packFolder(realPath, volume);
      else if (recordedPath !== undefined && (await realpathIfExists(recordedPath)) !== undefined)
        yield { isGap: true, text: `its data is in ${recordedPath}, outside the cluster's directories` };
    },
    stage: async (volume, entries) => {
      const { root, stagingFolder } = pathsOf(volume);
      await mkdir(root, { recursive: true, mode: 0o700 });
      await removeFolder(stagingFolder);
      try {
        const result = await unpackFolder(entries, { folder: stagingFolder, volume });
        if (volume === loadedImagesPath) {
          await verifyImages(stagingFolder);
          // The image store copies the files, so their owners do not matter.
          return 0;
        }
        // After a power cut, the volume must have either its old files or all new ones.
        await syncFileSystem(root);
        return result;
      } catch (error) {
        await removeFolder(stagingFolder);
        throw error;
      }
    },
    unstage: (volume) => removeFolder(pathsOf(volume).stagingFolder),
    provide: async (volume) => {
      const { root, folder } = pathsOf(volume);
      await mkdir(root, { recursive: true, mode: 0o700 });
      // Make a new volume writable for all users of a pod.
      if ((await mkdir(folder, { recursive: true })) !== undefined) await chmod(folder, 0o777);
    },
    install: async (volume) => {
      const { root, folder, stagingFolder, replacedFolder } = pathsOf(volume);
      // Fail before the volume is touched if nothing is staged.
      await lstat(stagingFolder);
      if (volume === loadedImagesPath) {
        await installImages(roots.images, stagingFolder);
        return removeFolder(stagingFolder);
      }
      await removeFolder(replacedFolder);
      await rename(folder, replacedFolder).catch((error: unknown) => {
        if (codeOf(error) !== 'ENOENT') throw error;
      });
      await rename(stagingFolder, folder);
      await syncFileSystem(root);
      await removeFolder(replacedFolder);
    },
  };
}

/** Returns undefined if the path does not exist. */
function realpathIfExists(path: string): Promise<string | undefined> {
  return realpath(path).catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') throw error;
    return undefined;
  });
}

/**
 * Removes a folder recursively. This includes read-only folders, which a user other than root must first make
 * writable.
 */
export async function removeFolder(path: string): Promise<void> {
  try {
    await rm(path, { recursive: true, force: true });
  } catch (error) {
    if (codeOf(error) !== 'EACCES') throw error;
    await makeWritable(path);
    await rm(path, { recursive: true, force: true });
  }
}

async function makeWritable(folder: string): Promise<void> {
  await chmod(folder, 0o700);
  for (const entry of await readdir(folder, { withFileTypes: true }))
    if (entry.isDirectory()) await makeWritable(`${folder}/${entry.name}`);
}
