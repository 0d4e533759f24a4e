import type { World } from '@kubelab/world';
import type { ContainerConfig, Mount, PodSandbox } from '../cri.js';
import { removeWithMounts } from '../mounts.adapter.js';
import { bindSubPath } from './sub-path.adapter.js';

/**
 * Returns a container's mounts for a CRI runtime. Adds /etc/hosts and /etc/resolv.conf unless a volume
 * replaces them, bind-mounts each subPath below `subPathsDirectory`, and resolves image volumes to image ids.
 */
export async function prepareContainerMounts(
  world: World,
  { directory: podDirectory }: PodSandbox,
  config: ContainerConfig,
  subPathsDirectory: string,
  findImage: (name: string) => Promise<{ readonly id: string } | undefined>,
): Promise<Mount[]> {
  const mountedPaths = new Set(config.mounts.map(({ containerPath }) => containerPath));
  const podFileNames = { '/etc/hosts': 'etc-hosts', '/etc/resolv.conf': 'resolv.conf' };
  const fileMounts = Object.entries(podFileNames)
    .filter(([containerPath]) => !mountedPaths.has(containerPath))
    .map(([containerPath, name]) => ({ containerPath, hostPath: `${podDirectory}/${name}` }));
  await removeWithMounts(world, subPathsDirectory); // Cleans up after a failed earlier attempt.
  const mounts = await Promise.all(
    config.mounts.map(async (mount, index): Promise<Mount> => {
      const { image } = mount;
      const remoteImage = image && (await findImage(image.reference));
      if (image && remoteImage) return { ...mount, image: { ...image, reference: remoteImage.id } };
      if (mount.subPath === undefined) return mount;
      const hostPath = `${subPathsDirectory}/${index}`;
      await world.disk.makeDirectory(subPathsDirectory);
      await bindSubPath(world, mount.subPath, hostPath);
      return { ...mount, hostPath };
    }),
  );
  return [...fileMounts, ...mounts];
}
