import { posix } from 'node:path';
import { isFolder, readChunks } from './file.adapter.js';

/**
 * The input of `kubelab image load`: an archive or a folder with images. It may be on this machine or on a
 * remote client's machine.
 */
export interface ImageFile {
  /** Its path as the user gave it, or `/dev/stdin`. */
  readonly path: string;
  readonly isFolder: boolean;
  /**
   * Reads the archive, or the file of the folder that has this relative path. Only one read may be in
   * progress at a time. Rejects with the file system's error, such as ENOENT.
   */
  read(relativePath: string): AsyncIterable<Uint8Array>;
}

/** Rejects with the file system's error. */
export async function openImageFile(path: string): Promise<ImageFile> {
  if (!(await isFolder(path))) return { path, isFolder: false, read: () => readChunks(path) };
  // Relative paths come from untrusted manifests, so they must not escape the folder.
  return {
    path,
    isFolder: true,
    read: (relativePath) => readChunks(`${path}${posix.join('/', relativePath)}`),
  };
}
