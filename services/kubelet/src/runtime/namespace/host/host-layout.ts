import { posix } from 'node:path';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { isWithin, type MountEntry, readMountTable } from '../../../machine/mount-table.adapter.js';
import { isInUserNamespace } from '../../../machine/user-ids.adapter.js';
import { type FolderEntry, isOwnedByRoot, listFolderEntries, listLoadedLibraries } from './host.adapter.js';
import type { Launcher } from './launcher.js';
import { createPrivateFileFinder, type PrivateFile } from './private-files.js';

/**
 * The folders of this machine that a container sees if its image has no files of its own: programs and their
 * configuration.
 */
const sharedFolders = ['/bin', '/etc', '/lib', '/lib32', '/lib64', '/libx32', '/sbin', '/usr'];
/** Hidden, like /opt, because it can hold private files, and a search for them can take minutes. */
const localFolder = '/usr/local';
/** WSL mounts Windows' drivers here, over a slow network file system. */
const wslFolder = '/usr/lib/wsl';
/** A search of /usr can take seconds. /etc is small, so it is searched for each container. */
const programSearchMaxAgeMs = 600_000;
const newPrivateFilesWarning =
  'the host has new private files; running containers of built-in images can read them until they restart';

/**
 * How a host path appears in a container without an image: with a writable layer, copied, read-only, as a
 * link, or as an empty writable folder.
 */
export interface HostPart {
  readonly path: string;
  readonly exposure: 'overlay' | 'copy' | 'readOnly' | 'link' | 'empty';
  /** The symlink's target. Empty for other entries. */
  readonly target: string;
}

/** Facts about this machine that root filesystems depend on. The kubelet collects them when it starts. */
export interface HostLayout {
  /** Further options for overlayfs; undefined if the data directory cannot hold writable layers. */
  readonly overlayOptions: string | undefined;
  readonly parts: readonly HostPart[];
  readonly findPrivateFiles: () => Promise<readonly PrivateFile[]>;
}

/**
 * Inspects the machine. `scratchFolder` is a temporary folder for testing overlayfs, on the disk that holds
 * the containers' layers.
 */
export async function inspectHostLayout(
  world: World,
  options: {
    readonly launcher: Launcher;
    readonly log: Logger;
    readonly scratchFolder: string;
    readonly imageDirectory: string;
    readonly nodePath: string;
    /** Set if other kubelets see the same host. */
    readonly searchFolder?: string | undefined;
  },
): Promise<HostLayout> {
  const { launcher, scratchFolder, imageDirectory, nodePath } = options;
  const npmFolder = posix.join(nodePath, '../../lib/node_modules/npm');
  const installation = {
    imageDirectory,
    nodePath,
    npmFolder: (await world.disk.exists(npmFolder)) ? npmFolder : undefined,
    libraries: await listLoadedLibraries(),
    hasLocalFolder: (await listFolderEntries('/usr')).some(
      ({ path, type }) => path === localFolder && type === 'folder',
    ),
  };
  const [overlayOptions, mounts, rootEntries] = await Promise.all([
    tryOverlay(world, launcher, scratchFolder),
    readMountTable(),
    listFolderEntries('/'),
  ]);
  const sharedEntries = rootEntries.filter(({ path }) => sharedFolders.includes(path));
  const parts = await Promise.all(
    sharedEntries.map((entry) => planHostParts(entry, mounts, overlayOptions !== undefined)),
  );
  const sharedParts = parts.flat().filter(({ path }) => path !== localFolder);
  const installationParts = planInstallationParts(installation);
  // In a rootless cluster, the kernel protects the private files in /usr, which belong to other users.
  const searchesPrograms = !isInUserNamespace() || (await isOwnedByRoot('/usr'));
  const sharedRoots = sharedParts
    .filter(({ path }) => searchesPrograms || path === '/etc')
    .flatMap((part) => exposedMountPoints(part, mounts))
    .filter((path) => !isWithin(path, localFolder) && !isWithin(path, wslFolder));
  const roots = [...sharedRoots, ...installationParts.flatMap((part) => exposedMountPoints(part, mounts))];
  const neededPaths = [imageDirectory, nodePath, installation.npmFolder ?? [], installation.libraries].flat();
  const finders = [
    { roots: roots.filter((root) => isWithin(root, '/etc')), maxAgeMs: 0 },
    {
      roots: roots.filter((root) => !isWithin(root, '/etc')),
      maxAgeMs: programSearchMaxAgeMs,
      // Without /usr, the search is cheaper than sharing it.
      sharedFolder: searchesPrograms ? options.searchFolder : undefined,
    },
  ].map((search) =>
    createPrivateFileFinder(world, { ...search, skippedFolder: localFolder, neededPaths }, (paths) =>
      options.log.warn({ paths }, newPrivateFilesWarning),
    ),
  );
  const findPrivateFiles = async () => (await Promise.all(finders.map((find) => find()))).flat();
  return { overlayOptions, findPrivateFiles, parts: [...sharedParts, ...installationParts] };
}

/** Returns the part's path, and the mounts below it that containers see too. */
function exposedMountPoints({ path, exposure }: HostPart, mounts: readonly MountEntry[]): string[] {
  if (exposure === 'link' || exposure === 'empty') return [];
  const nestedMounts = exposure === 'readOnly' ? mounts.filter((mount) => isWithin(mount.path, path)) : [];
  return [...new Set([path, ...nestedMounts.map((mount) => mount.path)])];
}

/** The paths of the built-in images and Node.js on this machine. */
interface Installation {
  readonly imageDirectory: string;
  readonly nodePath: string;
  readonly npmFolder: string | undefined;
  /** The shared libraries of Node.js. */
  readonly libraries: readonly string[];
  readonly hasLocalFolder: boolean;
}

/** Hides /usr/local, and adds what built-in images need from outside the shared folders. Pure. */
export function planInstallationParts(installation: Installation): HostPart[] {
  const { imageDirectory, nodePath, npmFolder, libraries, hasLocalFolder } = installation;
  // `/opt/node/bin/node` may need all of `/opt/node`. A prefix such as `/opt` also holds other software.
  const [, prefix] = /^(\/[^/]+\/.+)\/bin\/[^/]+$/.exec(nodePath) ?? [];
  const neededPaths = new Set([
    imageDirectory,
    prefix === undefined || prefix === localFolder ? nodePath : prefix,
    ...(npmFolder === undefined ? [] : [npmFolder]),
    // The loader finds a library through a link in the same folder.
    ...libraries.map((path) => (/\/lib(64)?\//.test(path) ? posix.dirname(path) : path)),
  ]);
  const isHidden = (path: string) =>
    isWithin(path, localFolder) || !sharedFolders.some((folder) => isWithin(path, folder));
  const hiddenPaths = [...neededPaths].filter(isHidden);
  const mounts = hiddenPaths
    .filter((path) => !hiddenPaths.some((other) => other !== path && isWithin(path, other)))
    .map((path): HostPart => ({ path, exposure: 'readOnly', target: '' }));
  if (!hasLocalFolder) return mounts;
  // These links put Node.js on the containers' PATH.
  const programs = {
    node: nodePath,
    ...(npmFolder && { npm: `${npmFolder}/bin/npm-cli.js`, npx: `${npmFolder}/bin/npx-cli.js` }),
  };
  const links = Object.entries(programs)
    .map(([name, target]): HostPart => ({ path: `${localFolder}/bin/${name}`, exposure: 'link', target }))
    .filter(({ path }) => !hiddenPaths.some((other) => isWithin(path, other)));
  return [{ path: localFolder, exposure: 'empty', target: '' }, ...mounts, ...links];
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
