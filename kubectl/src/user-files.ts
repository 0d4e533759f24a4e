import { type Disk, DiskError } from '@kubelab/world';
import { KubectlError, type UserFile } from './contract.js';

/** Implements `readFiles` of KubectlContext over a disk. `given` is the user's spelling of `path`. */
export async function userFiles(disk: Disk, path: string, given: string): Promise<UserFile[] | undefined> {
  /** Returns undefined if the path is not a directory. */
  const namesIn = (directory: string) =>
    disk.list(directory).catch((error: unknown) => {
      if (error instanceof DiskError && error.code === 'notDirectory') return undefined;
      throw error;
    });
  try {
    const names = await namesIn(path);
    if (names === undefined) return [{ path: given, bytes: await disk.readFile(path) }];
    const files: UserFile[] = [];
    for (const name of names)
      if ((await namesIn(`${path}/${name}`)) === undefined)
        files.push({
          path: `${given.replace(/\/$/, '')}/${name}`,
          bytes: await disk.readFile(`${path}/${name}`),
        });
    return files;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (error.code === 'notFound' && error.path === path) return undefined;
    throw new KubectlError(error.message);
  }
}
