import { posix } from 'node:path';
import type { StageStep } from '@kubelab/launcher';
import type { HostMount } from './image/built-in-tree.adapter.js';

/** The name of the root filesystem's folder in a container's OCI bundle. */
export const rootfsName = 'rootfs';

export interface RootfsOptions {
  /** The container's folder. */
  readonly directory: string;
  /** Further options for overlayfs; undefined if the data directory cannot hold writable layers. */
  readonly overlayOptions: string | undefined;
  /** The folder with the image's files. */
  readonly image: string;
  /** Only for built-in images: the parts that are not in that folder. */
  readonly hostMounts: readonly HostMount[] | undefined;
  /** If false, device nodes of the image, or those that a container creates, cannot be opened. */
  readonly allowsDevices: boolean;
  /** The pod has its own user namespace, whose root owns the container's files. */
  readonly usesUserNamespace: boolean;
}

export interface Rootfs {
  /** The arguments of copy-rootfs.sh for each folder that cannot have a writable layer. */
  readonly copies: readonly (readonly string[])[];
  /** The mounts and folders that the launcher creates, in order, before the container starts. */
  readonly steps: readonly StageStep[];
}

/**
 * Returns a string that identifies this container's root mount in /proc/PID/mountinfo:
 * `POD_UID/containers/NAME_ATTEMPT/rootfs`.
 */
export const rootfsMark = (directory: string) => [...directory.split('/').slice(-3), rootfsName].join('/');

/** Describes how to assemble a container's root filesystem. Pure. */
export function planRootfs(options: RootfsOptions): Rootfs {
  const { directory, image, overlayOptions, hostMounts } = options;
  const hostSteps = hostMountSteps(hostMounts ?? []);
  if (overlayOptions !== undefined)
    return { copies: [], steps: [...overlaySteps(options, overlayOptions), ...hostSteps] };
  const copy = [image, `${directory}/${rootfsName}`] as const;
  if (hostMounts === undefined) return { copies: [copy], steps: copyMountSteps(options) };
  // Nearly all of a built-in image is in /usr, which is shared instead. It becomes read-only last, because it
  // may need a mount point for the image's folder.
  const at = `${rootfsName}/usr`;
  return {
    copies: [[...copy, 'usr']],
    steps: [
      ...copyMountSteps(options),
      { type: 'bind', at, source: `${image}/usr` },
      ...hostSteps,
      { type: 'readOnly', at },
    ],
  };
}

const folderStep = (at: string): StageStep => ({ type: 'folder', at });

/** `/a/b` -> `/a`, `/a/b`. */
const withParents = (path: string): string[] =>
  path === '/' ? [] : [...withParents(posix.dirname(path)), path];

function hostMountSteps(hostMounts: readonly HostMount[]): StageStep[] {
  const parents = new Set(hostMounts.flatMap(({ path }) => withParents(posix.dirname(path))));
  return [
    ...[...parents].map((path) => folderStep(`${rootfsName}${path}`)),
    ...hostMounts.flatMap(({ source, path }): StageStep[] => [
      { type: 'bind', at: `${rootfsName}${path}`, source },
      { type: 'readOnly', at: `${rootfsName}${path}` },
    ]),
  ];
}

/** Bind-mounts the copy onto itself, so that it can have its own mount options. */
const copyMountSteps = ({ allowsDevices }: RootfsOptions): StageStep[] => [
  folderStep(rootfsName),
  { type: 'bind', at: rootfsName, source: rootfsName },
  ...(allowsDevices ? [] : [{ type: 'noDevices' as const, at: rootfsName }]),
];

function overlaySteps(
  { directory, image, allowsDevices, usesUserNamespace }: RootfsOptions,
  options: string,
): StageStep[] {
  const [upper, work, idMappedLower] = ['layers/0', 'layers/0-work', 'layers/0-lower'];
  return [
    ...['layers', rootfsName, upper, work].map(folderStep),
    ...(usesUserNamespace
      ? [{ type: 'bind' as const, at: idMappedLower, source: image, mapsIds: true }]
      : []),
    {
      type: 'overlay',
      at: rootfsName,
      lower: usesUserNamespace ? idMappedLower : image,
      upper,
      work,
      options,
      name: rootfsMark(directory),
      allowsDevices,
    },
  ];
}
