import { isUtf8 } from 'node:buffer';
import { cp, lstat, realpath } from 'node:fs/promises';
import { messageOf } from '@kubelab/world/helpers';
import { type Mount, RuntimeError } from './cri.js';
import { hostPathInRoot } from './namespace/image/rootfs-paths.adapter.js';
import type { Image, ImageCatalogue } from './process/images.js';

const mountError = (reference: string, reason: string) =>
  new RuntimeError(`failed to mount image volume "${reference}": ${reason}`, {
    reason: 'CreateContainerError',
  });

/**
 * Returns the folder of an image volume. Symlinks in the subPath cannot escape the image. Rejects with
 * RuntimeError.
 */
export async function resolveImageVolumeFolder(
  { reference, subPath }: NonNullable<Mount['image']>,
  image: Image | undefined,
): Promise<string> {
  if (image === undefined) throw mountError(reference, 'the image was removed from the node');
  // The process runtime's `busybox` and `node` have neither.
  const imageRoot = image.rootfs ?? image.folder;
  if (imageRoot === undefined)
    throw mountError(reference, 'the process runtime does not have the files of this image');
  const resolvedPath = await hostPathInRoot(
    await realpath(imageRoot),
    Buffer.from(subPath).toString('latin1'),
  );
  const isFolder =
    resolvedPath && isUtf8(resolvedPath) && (await lstat(resolvedPath).catch(() => undefined))?.isDirectory();
  if (!isFolder) throw mountError(reference, `the subPath "${subPath}" is not a folder of the image`);
  return resolvedPath.toString();
}

/**
 * Copies image volumes to a container's folder, because the process runtime cannot mount them read-only, and
 * a pod must not modify the shared image.
 */
export function copyImageVolumes(
  mounts: readonly Mount[],
  catalogue: ImageCatalogue,
  directory: string,
): Promise<Mount[]> {
  const copiedMounts = mounts.map(async (mount, index) => {
    if (mount.image === undefined) return mount;
    const { reference } = mount.image;
    const source = await resolveImageVolumeFolder(mount.image, await catalogue.find(reference));
    const hostPath = `${directory}/images/${index}`;
    await cp(source, hostPath, { recursive: true, verbatimSymlinks: true }).catch((error) => {
      throw mountError(reference, messageOf(error));
    });
    return { ...mount, hostPath };
  });
  return Promise.all(copiedMounts);
}
