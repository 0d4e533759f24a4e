import type { World } from '@kubelab/world';
import { isWithin, type MountEntry, readMountTable } from '../../../machine/mount-table.adapter.js';
import { isInUserNamespace } from '../../../machine/user-ids.adapter.js';
import { runScriptFile } from '../shell.js';
import { type FolderEntry, listFolderEntries } from './host.adapter.js';
import type { Launcher } from './launcher.js';

/**
 * The folders of this machine that a container sees if its image has no files of its own: programs and their
 * configuration.
 */
const sharedFolders = ['/bin', '/etc', '/lib', '/lib32', '/lib64', '/libx32', '/opt', '/sbin', '/usr'];

/**
 * How a host path appears in a container without an image: with a writable layer, copied, read-only, or as a
 * link.
 */
export interface HostPart {
  readonly path: string;
  readonly exposure: 'overlay' | 'copy' | 'readOnly' | 'link';
  /** The symlink's target. Empty for other entries. */
  readonly target: string;
}

/** Paths that containers without an image must not see, because root in a container could read them. */
export interface PrivateFiles {
  readonly files: readonly string[];
  readonly directories: readonly string[];
}

/** Facts about this machine that root filesystems depend on. The kubelet collects them when it starts. */
export interface HostLayout {
  /** Further options for overlayfs; undefined if the data directory cannot hold writable layers. */
  readonly overlayOptions: string | undefined;
  readonly parts: readonly HostPart[];
  readonly privatePaths: PrivateFiles;
}

/**
 * Inspects the machine. `scratchFolder` is a temporary folder for testing overlayfs, on the disk that holds
 * the containers' layers. `extraFolders` are further folders that containers need: the catalogue of images,
 * Node.js.
 */
export async function inspectHostLayout(
  world: World,
  options: {
    readonly launcher: Launcher;
    readonly scratchFolder: string;
    readonly extraFolders: readonly string[];
  },
): Promise<HostLayout> {
  const { launcher, scratchFolder, extraFolders } = options;
  const [overlayOptions, privatePaths, mounts, rootEntries] = await Promise.all([
    tryOverlay(world, launcher, scratchFolder),
    // Skip the rest of /usr: it takes seconds to search, and contains only public files from packages.
    findPrivateFiles(world, {
      configuration: '/etc',
      programs: ['/opt', '/usr/local'],
      neededPaths: extraFolders,
    }),
    readMountTable(),
    listFolderEntries('/'),
  ]);
  const sharedEntries = rootEntries.filter(({ path }) => sharedFolders.includes(path));
  const parts = await Promise.all(
    sharedEntries.map((entry) => planHostParts(entry, mounts, overlayOptions !== undefined)),
  );
  const extraParts = extraFolders
    .filter((path) => !sharedEntries.some((entry) => isWithin(path, entry.path)))
    .map((path): HostPart => ({ path, exposure: 'readOnly', target: '' }));
  return { overlayOptions, privatePaths, parts: [...parts.flat(), ...extraParts] };
}

/**
 * Decides how a host folder appears in containers. An overlayfs lower layer does not include its submounts,
 * and in a user namespace the kernel rejects a layer that has any. So a folder with mounts, like /usr in WSL,
 * is split into its entries. Entries that contain mounts are read-only.
 */
async function planHostParts(
  entry: FolderEntry,
  mounts: readonly MountEntry[],
  hasOverlay: boolean,
): Promise<HostPart[]> {
  const { path, type, target } = entry;
  const singlePart = (exposure: HostPart['exposure']) => [{ path, exposure, target }];
  const nestedMounts = mounts.filter((mount) => mount.path !== path && isWithin(mount.path, path));
  if (type === 'link') return singlePart('link');
  // Copy /etc, which is small. It must be writable, because pods often mount files in it.
  if (path === '/etc')
    return singlePart(hasOverlay && (nestedMounts.length === 0 || !isInUserNamespace()) ? 'overlay' : 'copy');
  if (!hasOverlay || type !== 'folder') return singlePart('readOnly');
  if (nestedMounts.length === 0) return singlePart('overlay');
  return (await listFolderEntries(path)).map((child) => {
    const canOverlay =
      child.type === 'folder' && !nestedMounts.some((mount) => isWithin(mount.path, child.path));
    return { ...child, exposure: child.type === 'link' ? 'link' : canOverlay ? 'overlay' : 'readOnly' };
  });
}

/**
 * Tries an overlay mount. Returns the extra mount options that it needs, or undefined if overlayfs does not
 * work here.
 */
async function tryOverlay(world: World, launcher: Launcher, scratch: string): Promise<string | undefined> {
  // In a user namespace, overlayfs needs its attributes in `user.*` to delete a folder of a lower layer.
  const options = isInUserNamespace() ? ',userxattr' : '';
  const layers = { lower: 'lower', upper: 'upper', work: 'work' };
  await world.disk.remove(scratch);
  await world.disk.makeDirectory(scratch);
  const isSupported = await launcher.tryMountSteps(scratch, [
    ...['root', ...Object.values(layers)].map((at) => ({ type: 'folder' as const, at })),
    { type: 'overlay', at: 'root', ...layers, options, name: 'overlay', allowsDevices: false },
  ]);
  await world.disk.remove(scratch);
  return isSupported ? options : undefined;
}

/**
 * Finds the paths that are not world-readable: files and folders in `configuration`, such as /etc/shadow and
 * servers' keys, and folders in `programs`. The paths in `neededPaths` stay visible.
 */
export async function findPrivateFiles(
  world: World,
  searchPaths: {
    readonly configuration: string;
    readonly programs: readonly string[];
    readonly neededPaths: readonly string[];
  },
): Promise<PrivateFiles> {
  const { configuration, programs, neededPaths } = searchPaths;
  const text = await runScriptFile(
    world,
    'find-private-files.sh',
    [configuration, ...programs],
    'looking for private files',
  );
  // The output is cut at a limit, so the text after the last zero byte may be an incomplete path.
  const outputEntries = text.split('\0').slice(0, -1);
  const pathsOfType = (type: string) =>
    outputEntries
      .filter((line) => line.startsWith(type))
      .map((line) => line.slice(1))
      .filter(
        (path) => !neededPaths.some((neededPath) => isWithin(neededPath, path) || isWithin(path, neededPath)),
      );
  return { files: pathsOfType('f'), directories: pathsOfType('d') };
}
