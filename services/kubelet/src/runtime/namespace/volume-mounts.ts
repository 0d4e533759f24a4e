import { posix } from 'node:path';
import type { Mount as OciMount, StageStep } from '@kubelab/launcher';
import { isWithin } from '../../machine/mount-table.adapter.js';
import type { Mount } from '../cri.js';
import { rootfsName } from './rootfs.js';

/** Files in /etc that belong to the pod, with their names in its sandbox's folder. */
export const podFileNames = {
  '/etc/hosts': 'etc-hosts',
  '/etc/hostname': 'etc-hostname',
  '/etc/resolv.conf': 'resolv.conf',
};
const stageName = 'stage';

export interface VolumeMountsOptions {
  /** The container's folder. */
  readonly directory: string;
  readonly sandboxDirectory: string;
  /** `lockedMountOptions` lists the source's mount options that must be kept (see findLockedOptions()). */
  readonly mounts: readonly (Mount & { readonly lockedMountOptions: readonly string[] })[];
  /**
   * Maps mount paths to their locations after resolving the image's symlinks. Some OCI runtimes cannot mount
   * onto a dangling symlink.
   */
  readonly resolvedPaths: ReadonlyMap<string, string>;
  /**
   * The image's VOLUMEs. `contentFolder` is the folder's path without links; undefined if the image has none.
   */
  readonly imageVolumes: readonly { readonly path: string; readonly contentFolder: string | undefined }[];
  /**
   * The pod's shared memory, in the mount namespace of its pause process. If undefined, the host's /dev/shm
   * is used.
   */
  readonly shm: { readonly source: string; readonly namespace: string } | undefined;
  /** Whether the pod has its own user namespace (`hostUsers: false`). */
  readonly usesUserNamespace: boolean;
}

/**
 * Returns the bind mounts of a container, parent folders first, and the steps that prepare their sources. A
 * source is first bind-mounted to `stage/N` if it needs something that the OCI runtime does not provide, such
 * as safe subPath resolution or id mapping. The pod's mounts replace those that a container has by default.
 * Pure.
 */
export function planVolumeMounts(options: VolumeMountsOptions): {
  readonly mounts: readonly OciMount[];
  readonly steps: readonly StageStep[];
} {
  const { directory, sandboxDirectory, shm, usesUserNamespace: mapsIds } = options;
  const steps: StageStep[] = [{ type: 'folder', at: stageName }];
  const addStagingStep = (createStep: (at: string) => StageStep): string => {
    const at = `${stageName}/${steps.length}`;
    steps.push(createStep(at));
    return `${directory}/${at}`;
  };
  const prepareSource = ({ hostPath, subPath }: Pick<Mount, 'hostPath' | 'subPath'>) =>
    subPath === undefined && !mapsIds
      ? hostPath
      : addStagingStep((at) => ({
          type: 'bind',
          at,
          source: subPath?.volume ?? hostPath,
          subPath: subPath?.path,
          mapsIds,
        }));
  const mounts = new Map<string, OciMount>();
  const addMount = (
    path: string,
    source: () => string,
    mountOptions: readonly string[] = ['rprivate', 'rw'],
  ) => {
    const destination = posix.resolve('/', path);
    if (!mounts.has(destination))
      mounts.set(destination, {
        destination,
        type: 'bind',
        source: source(),
        options: ['rbind', ...mountOptions],
      });
  };
  // All pods share an image's files, so they are read-only before a runtime can create mount points in them.
  const prepareImageSource = ({ hostPath: source }: Mount) => {
    const at = `${stageName}/${steps.length}`;
    steps.push({ type: 'bind', at, source, mapsIds }, { type: 'readOnly', at });
    return `${directory}/${at}`;
  };
  for (const mount of options.mounts)
    addMount(
      mount.containerPath,
      () => (mount.image ? prepareImageSource(mount) : prepareSource(mount)),
      mountOptionsOf(mount),
    );
  for (const [path, name] of Object.entries(podFileNames))
    addMount(path, () => prepareSource({ hostPath: `${sandboxDirectory}/${name}` }));
  // A `borrow` step takes a mount from another mount namespace, here that of the pause process.
  if (!mounts.has('/dev'))
    addMount('/dev/shm', () =>
      shm === undefined ? '/dev/shm' : addStagingStep((at) => ({ type: 'borrow', at, ...shm })),
    );
  // containerd copies the image's files to such a volume. Here a bind mount of the folder in the container's
  // own root filesystem has the same effect.
  for (const { path, contentFolder } of options.imageVolumes)
    addMount(path, () =>
      addStagingStep((at) =>
        contentFolder === undefined
          ? { type: 'folder', at }
          : { type: 'bind', at, source: rootfsName, subPath: contentFolder },
      ),
    );
  const resolvedMounts = [...mounts.values()].map((mount) => {
    // Resolve only the outermost mount point, because a volume hides the image's symlinks below it.
    const [outermostPath = ''] = [...mounts.keys()]
      .filter((path) => isWithin(mount.destination, path))
      .sort();
    const destination = `${options.resolvedPaths.get(outermostPath) ?? outermostPath}${mount.destination.slice(outermostPath.length)}`;
    return { ...mount, destination };
  });
  const depthOf = ({ destination }: OciMount) => destination.split('/').length;
  return { mounts: resolvedMounts.sort((a, b) => depthOf(a) - depthOf(b)), steps };
}

function mountOptionsOf({
  propagation,
  readonly,
  recursiveReadOnly,
  lockedMountOptions,
  image,
}: VolumeMountsOptions['mounts'][number]): string[] {
  const accessOptions = [
    readonly === true || lockedMountOptions.includes('ro') ? 'ro' : 'rw',
    ...lockedMountOptions.filter((option) => option !== 'ro'),
    ...(readonly === true && recursiveReadOnly === true ? ['rro'] : []),
  ];
  if (image !== undefined) accessOptions.push('nodev');
  return [propagation === 'PROPAGATION_HOST_TO_CONTAINER' ? 'rslave' : 'rprivate', ...accessOptions];
}
