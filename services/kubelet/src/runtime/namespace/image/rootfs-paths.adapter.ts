// Resolves and reads paths inside an image's root filesystem, without letting symlinks escape to the host.

import { constants } from 'node:fs';
import { lstat, open, readlink } from 'node:fs/promises';
import { codeOf } from '@kubelab/world/helpers';
import { RuntimeError } from '../../cri.js';

/** The same limit as in the kernel (path_resolution(7)). */
const symlinksMax = 40;
/** /etc/passwd has a few kilobytes even in the largest images. */
const textBytesMax = 1024 * 1024;

const isMissing = (error: unknown) => ['ENOENT', 'ENOTDIR'].includes(codeOf(error));

/** File names in an image need not be UTF-8, so paths are kept as strings with one character per byte. */
const bytesOf = (path: string) => Buffer.from(path, 'latin1');

/**
 * Resolves `path` (one character per byte) as a process with the root directory `root` would, and returns the
 * path on this machine. Links are followed within `root` and never lead out of it. Parts that do not exist
 * are kept as they are. The result is valid only while no other process changes links below `root`. Returns
 * undefined if links form a cycle.
 */
export async function hostPathInRoot(root: string, path: string): Promise<Buffer | undefined> {
  const rootPath = Buffer.from(root).toString('latin1');
  const remainingParts = path.split('/').reverse();
  let resolvedParts: string[] = [];
  for (let symlinksFollowed = 0; remainingParts.length > 0; ) {
    const part = remainingParts.pop() ?? '';
    if (part === '' || part === '.') continue;
    if (part === '..') {
      resolvedParts.pop();
      continue;
    }
    const hostPath = [rootPath, ...resolvedParts, part].join('/');
    const target = await readLinkTarget(hostPath);
    if (target === undefined) {
      resolvedParts.push(part);
      continue;
    }
    symlinksFollowed += 1;
    if (symlinksFollowed > symlinksMax) return undefined;
    if (target.startsWith('/')) resolvedParts = [];
    remainingParts.push(...target.split('/').reverse());
  }
  return bytesOf([rootPath, ...resolvedParts].join('/'));
}

/** Resolves the symlinks of a path as the container would. The root '' means the host's root. */
export async function resolveInRoot(root: string, path: string): Promise<string> {
  const hostPath = await hostPathInRoot(root, Buffer.from(path).toString('latin1')).catch((error) => {
    if (codeOf(error) !== 'EACCES') throw error;
  });
  return hostPath?.toString().slice(root.length) || path;
}

/** Like `resolveInRoot`, but returns undefined if the image has no folder there. */
export async function resolveFolderInRoot(root: string, path: string): Promise<string | undefined> {
  const resolvedPath = await resolveInRoot(root, path);
  const stats = await lstat(`${root}${resolvedPath}`).catch((error) => {
    if (!isMissing(error)) throw error;
  });
  return stats?.isDirectory() === true ? resolvedPath : undefined;
}

async function readLinkTarget(path: string): Promise<string | undefined> {
  try {
    const bytes = bytesOf(path);
    return (await lstat(bytes)).isSymbolicLink() ? await readlink(bytes, 'latin1') : undefined;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

/**
 * Reads a text file of an image. Returns '' if it does not exist, is a pipe or
 * device, or is larger than 1 MiB.
 */
export async function readTextInRoot(root: string, path: string): Promise<string> {
  const hostPath = await hostPathInRoot(root, path);
  if (hostPath === undefined) return '';
  try {
    // O_NONBLOCK, because opening a pipe would otherwise wait for a writer.
    const file = await open(hostPath, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stat = await file.stat();
      return stat.isFile() && stat.size <= textBytesMax ? await file.readFile('utf8') : '';
    } finally {
      await file.close();
    }
  } catch (error) {
    if (isMissing(error) || codeOf(error) === 'ELOOP') return '';
    throw error;
  }
}

/**
 * Rejects with RuntimeError if the image has anything but a folder at the mount points of the
 * kernel's file systems, like runc.
 */
export async function assertMountPoints(root: string): Promise<void> {
  for (const path of ['/proc', '/sys', '/dev']) {
    try {
      if (!(await lstat(`${root}${path}`)).isDirectory())
        throw new RuntimeError(`the image's ${path} must be an ordinary directory`);
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }
}
