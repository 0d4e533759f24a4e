import { type Disk, DiskError, readUserBytes, UserFileError } from '@kubelab/world';
import { type KubectlContext, KubectlError, type UserFile } from './contract.js';

/** Implements `readFiles` of KubectlContext over a disk. `resolve` makes the user's path absolute. */
export function userFiles(disk: Disk, resolve: (path: string) => string): KubectlContext['readFiles'] {
  const read = async (path: string) => ({ path, bytes: await readUserBytes(disk, resolve(path)) });
  const unless = (code: string | undefined) => (error: unknown) => {
    if (error instanceof DiskError && error.code === code) return undefined;
    throw error;
  };
  return async (given, wanted) => {
    let path = given;
    try {
      const names = await disk.list(resolve(given)).catch(unless('notDirectory'));
      if (names === undefined) return [await read(given)];
      const files: UserFile[] = [];
      for (const name of names.filter((candidate) => wanted?.test(candidate) ?? true)) {
        path = `${given.replace(/\/$/, '')}/${name}`;
        // A dangling link is an error only if its name was asked for.
        const size = await disk.fileSize(resolve(path)).catch(unless(wanted ? undefined : 'notFound'));
        if (size !== undefined) files.push(await read(path));
      }
      return files;
    } catch (error) {
      if (error instanceof UserFileError) throw new KubectlError(`${path}: ${error.reason}`);
      if (!(error instanceof DiskError)) throw error;
      if (error.code === 'notFound' && path === given) return undefined;
      throw new KubectlError(
        `open ${path}: ${error.code === 'notFound' ? 'no such file or directory' : error.message}`,
      );
    }
  };
}
