// Writes the root filesystem of the built-in images (built-in-files.ts) to a folder.

import { constants, existsSync, statSync } from 'node:fs';
import { chmod, copyFile, mkdir, stat, symlink, writeFile } from 'node:fs/promises';
import { posix } from 'node:path';
import { config } from 'node:process';
import { rootCertificates } from 'node:tls';
import type { World } from '@kubelab/world';
import { runScriptFile } from '../shell.js';
import {
  dataPaths,
  externalBuiltinsOf,
  fixedLinks,
  folderModes,
  generatedFiles,
  nameServiceLibraries,
  programFolders,
  programNames,
  storedPathOf,
} from './built-in-files.js';

/** Larger files, such as Node.js, are mounted. That saves time, and shares their pages with the host. */
const copiedBytesMax = 2 * 1024 * 1024;

/** A file or folder of the host that a container gets read-only, and its path in the container. */
export interface HostMount {
  readonly source: string;
  readonly path: string;
}

export interface BuiltInTree {
  /** The folder with the root filesystem. It has a mount point for each of `hostMounts`. */
  readonly path: string;
  readonly hostMounts: readonly HostMount[];
  /** The `stampOf` each file that the tree was made from or contains, by path. */
  readonly stamps: Readonly<Record<string, string>>;
}

/** Changes when a file is replaced or deleted. Synchronous, because that is many times faster. */
function stampOf(path: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  return `${stats?.size} ${stats?.mtimeMs}`;
}

/** Whether the tree is intact, and its copies still match the files that are mounted into it. */
export const isUpToDate = ({ stamps }: BuiltInTree): boolean =>
  Object.entries(stamps).every(([path, stamp]) => stampOf(path) === stamp);

/** Returns the installed programs of `programNames`. */
export const findPrograms = (): string[] =>
  programNames.flatMap((name) => programFolders.map((folder) => `${folder}/${name}`).find(existsSync) ?? []);

/** Creates the folder `root`. `nodePath` must be the Node.js that runs this process. */
export async function writeBuiltInTree(
  world: World,
  { root, nodePath }: { readonly root: string; readonly nodePath: string },
): Promise<BuiltInTree> {
  const { sources, links } = await listHostFiles(world, nodePath);
  const texts = generatedFiles(rootCertificates);
  const hostMounts: HostMount[] = [];
  const stamps: Record<string, string> = {};
  const createParent = (path: string) => mkdir(posix.dirname(`${root}${path}`), { recursive: true });
  for (const [path, mode] of Object.entries(folderModes)) {
    await mkdir(`${root}${path}`, { recursive: true });
    await chmod(`${root}${path}`, mode);
  }
  const pathsByInode = new Map<string, string>();
  for (const [path, source] of sources) {
    stamps[source] = stampOf(source);
    const stats = await stat(source, { bigint: true });
    const inode = `${stats.dev}:${stats.ino}`;
    // One program may have many names, as in BusyBox.
    const firstPath = pathsByInode.get(inode);
    if (firstPath !== undefined) {
      links.set(path, firstPath);
      continue;
    }
    pathsByInode.set(inode, path);
    await createParent(path);
    const target = `${root}${path}`;
    if (stats.isDirectory() || stats.size > copiedBytesMax) {
      hostMounts.push({ source, path });
      await (stats.isDirectory() ? mkdir(target, { recursive: true }) : writeFile(target, ''));
    } else {
      await copyFile(source, target, constants.COPYFILE_FICLONE);
      await chmod(target, 0o755); // Drops setuid, which `mount` has.
    }
    stamps[target] = stampOf(target);
  }
  for (const [path, text] of Object.entries(texts)) {
    await createParent(path);
    await writeFile(`${root}${path}`, text);
    stamps[`${root}${path}`] = stampOf(`${root}${path}`);
  }
  // Links come last, so that nothing is written through an absolute one.
  for (const [path, target] of [...Object.entries(fixedLinks), ...links]) {
    await createParent(path);
    await symlink(target, `${root}${path}`);
  }
  return { path: root, hostMounts, stamps };
}

/** Returns the host's files, and the targets of further links, by their paths in the root. */
async function listHostFiles(
  world: World,
  nodePath: string,
): Promise<Record<'sources' | 'links', Map<string, string>>> {
  const programs = [nodePath, ...findPrograms()];
  const output = await runScriptFile(world, 'list-libraries.sh', programs, 'listing shared libraries');
  const libraries = output.split('\n').filter((path) => path !== '');
  const libcFolder = posix.dirname(libraries.find((path) => /\/libc\.so[.\d]*$/.test(path)) ?? '/lib/libc');
  const optionalPaths = [...nameServiceLibraries.map((name) => `${libcFolder}/${name}`), ...dataPaths];
  // An external builtin loads other files of its package, such as WebAssembly modules.
  const packages = externalBuiltinsOf(config.target_defaults.defines).map(packageOf);
  const hostPaths = [...programs, ...libraries, ...optionalPaths.filter(existsSync), ...packages];
  const sources = new Map(hostPaths.map((path) => [storedPathOf(path), path]));
  // The root has no ld.so.cache, so each library also gets a name in a folder that the loader searches.
  const aliases = [
    ['/usr/local/bin/node', nodePath] as const,
    ...libraries.map((path) => [storedPathOf(`${libcFolder}/${posix.basename(path)}`), path] as const),
  ];
  const links = aliases.flatMap(([alias, path]) =>
    sources.has(alias) ? [] : [[alias, storedPathOf(path)] as const],
  );
  return { sources, links: new Map(links) };
}

/** Returns the folder of the npm package that contains a file, or the file if it is in no package. */
function packageOf(file: string): string {
  return /^.*?\/(nodejs|node_modules)\/(@[^/]+\/)?[^/]+(?=\/)/.exec(file)?.[0] ?? file;
}
