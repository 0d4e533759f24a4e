import { posix } from 'node:path';
import type { StageStep } from '@kubelab/launcher';
import { isWithin } from '../../machine/mount-table.adapter.js';
import type { HostLayout } from './host/host-layout.js';
import type { PrivateFile } from './host/private-files.js';

/** The name of the root filesystem's folder in a container's OCI bundle. */
export const rootfsName = 'rootfs';

/**
 * Folders that are created empty when a root filesystem is built from the host's folders instead of an image.
 */
const emptyFolders = [
  '/home',
  '/mnt',
  '/opt',
  '/root',
  '/run',
  '/srv',
  '/tmp',
  '/var/cache',
  '/var/lib',
  '/var/log',
  '/var/spool',
  '/var/tmp',
];
const folderModes: Readonly<Record<string, number>> = { '/root': 0o700, '/tmp': 0o1777, '/var/tmp': 0o1777 };

export interface RootfsOptions {
  /** The container's folder. */
  readonly directory: string;
  readonly host: HostLayout;
  /** The path of an unpacked image. If undefined, the root filesystem is built from the host's folders. */
  readonly image: string | undefined;
  /** The paths to hide in a root filesystem that is built from the host's folders. */
  readonly privateFiles: readonly PrivateFile[];
  /** If false, device nodes of the image, or those that a container creates, cannot be opened. */
  readonly allowsDevices: boolean;
  /** The pod has its own user namespace, whose root owns the container's files. */
  readonly usesUserNamespace: boolean;
}

export interface Rootfs {
  /** Folders to copy before the steps, because they cannot have a writable layer. */
  readonly copies: readonly (readonly [from: string, to: string])[];
  /** The mounts, folders and links that the launcher creates, in order, before the container starts. */
  readonly steps: readonly StageStep[];
  /** Folders in the container with a writable layer of their own, besides the root directory. */
  readonly overlayFolders: readonly string[];
}

/**
 * Returns a string that identifies this container's root mount in /proc/PID/mountinfo:
 * `POD_UID/containers/NAME_ATTEMPT/rootfs`.
 */
export const rootfsMark = (directory: string) => [...directory.split('/').slice(-3), rootfsName].join('/');

/** Describes how to assemble a container's root filesystem. Pure. */
export function planRootfs(options: RootfsOptions): Rootfs {
  const { directory, image, host } = options;
  if (image === undefined) return planHostRootfs(options);
  if (host.overlayOptions === undefined)
    return {
      copies: [[image, `${directory}/${rootfsName}`]],
      steps: rootfsMountSteps(options),
      overlayFolders: [],
    };
  return {
    copies: [],
    steps: [folderStep('layers'), ...overlaySteps(options, { lower: image, at: rootfsName, index: 0 })],
    overlayFolders: [],
  };
}

function planHostRootfs(options: RootfsOptions): Rootfs {
  const { parts } = options.host;
  const pathInRootfs = (path: string) => `${rootfsName}${path}`;
  const pathsExposedAs = (kind: string) =>
    parts.filter(({ exposure }) => exposure === kind).map(({ path }) => path);
  // Every user must be able to run Node.js, even if it is installed below /root.
  const modeOf = (path: string) =>
    path === '/root' && parts.some((part) => isWithin(part.path, path)) ? undefined : folderModes[path];
  const existingPaths = new Set(parts.map(({ path }) => path));
  const createFolder = (folder: string): StageStep[] => {
    const missingPaths = withParents(folder).filter((path) => !existingPaths.has(path));
    for (const path of missingPaths) existingPaths.add(path);
    return missingPaths.map((path) => folderStep(pathInRootfs(path), modeOf(path)));
  };
  const stepsForPart = (
    { path, exposure, target }: HostLayout['parts'][number],
    index: number,
  ): StageStep[] => {
    const at = pathInRootfs(path);
    if (exposure === 'overlay') return overlaySteps(options, { lower: path, at, index });
    if (exposure === 'empty') return folderMountSteps(options, { source: `layers/${index}`, at });
    if (exposure === 'readOnly')
      return [
        { type: 'bind', at, source: path },
        { type: 'readOnly', at },
      ];
    return exposure === 'link' ? [{ type: 'link', at, target }] : [];
  };
  return {
    copies: pathsExposedAs('copy').map((path) => [path, `${options.directory}/${pathInRootfs(path)}`]),
    steps: [
      folderStep('layers'),
      ...rootfsMountSteps(options),
      ...emptyFolders.flatMap(createFolder),
      { type: 'link', at: pathInRootfs('/var/run'), target: '../run' },
      // A part's parent folder may be inside an earlier part.
      ...parts.flatMap((part, index) => [
        ...createFolder(posix.dirname(part.path)),
        ...stepsForPart(part, index),
      ]),
      ...options.privateFiles.map(
        ({ path, isFolder }): StageStep => ({
          type: isFolder ? 'hideFolder' : 'hideFile',
          at: pathInRootfs(path),
        }),
      ),
    ],
    overlayFolders: ['overlay', 'empty'].flatMap(pathsExposedAs),
  };
}

const folderStep = (at: string, mode?: number): StageStep => ({ type: 'folder', at, mode });

/** `/a/b` -> `/a`, `/a/b`. */
const withParents = (path: string): string[] =>
  path === '/' ? [] : [...withParents(posix.dirname(path)), path];

/** Bind-mounts the folder onto itself, so that it can have its own mount options. */
const rootfsMountSteps = (options: RootfsOptions): StageStep[] =>
  folderMountSteps(options, { source: rootfsName, at: rootfsName });

const folderMountSteps = (
  { allowsDevices }: RootfsOptions,
  { source, at }: Readonly<Record<'source' | 'at', string>>,
): StageStep[] => [
  folderStep(source),
  { type: 'bind', at, source },
  ...(allowsDevices ? [] : [{ type: 'noDevices' as const, at }]),
];

function overlaySteps(
  { directory, host, image, allowsDevices, usesUserNamespace }: RootfsOptions,
  { lower, at, index }: { readonly lower: string; readonly at: string; readonly index: number },
): StageStep[] {
  const [upper, work, idMappedLower] = [`layers/${index}`, `layers/${index}-work`, `layers/${index}-lower`];
  const { overlayOptions: options = '' } = host;
  // In a Docker container, the host's folders are on overlayfs, which may not map ids. Pods only read them.
  const mapsIds = image === undefined ? ('ifSupported' as const) : true;
  return [
    ...[at, upper, work].map((path) => folderStep(path)),
    ...(usesUserNamespace ? [{ type: 'bind' as const, at: idMappedLower, source: lower, mapsIds }] : []),
    {
      type: 'overlay',
      at,
      lower: usesUserNamespace ? idMappedLower : lower,
      upper,
      work,
      options,
      name: rootfsMark(directory),
      allowsDevices,
    },
  ];
}
