import { posix } from 'node:path';
import { isFolder, readChunks } from './file.adapter.js';

/** An archive or a folder with images, on this machine or on that of a caller. */
export interface ImageFile {
  /** Its path as the user gave it, or `/dev/stdin`. */
  readonly path: string;
  readonly isFolder: boolean;
  /**
   * Reads the archive, or the file of the folder that has this relative path. The caller reads one at a
   * time. Rejects with the file system's error, such as ENOENT.
   */
  read(relativePath: string): AsyncIterable<Uint8Array>;
}

/** Rejects with the file system's error. */
export async function openImageFile(path: string): Promise<ImageFile> {
  if (!(await isFolder(path))) return { path, isFolder: false, read: () => readChunks(path) };
  // Relative paths come from the folder's files, and must not lead out of it.
  return {
    path,
    isFolder: true,
    read: (relativePath) => readChunks(`${path}${posix.join('/', relativePath)}`),
  };
}
