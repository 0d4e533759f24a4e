import { type Disk, DiskError, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { type KubectlContext, KubectlError, type UserFile } from './contract.js';

export type FileContext = Pick<KubectlContext, 'readFiles'>;

/** The maximum directory depth for `--recursive`. The limit also stops symlink cycles. */
const depthMax = 32;

/** Implements `readFiles` of KubectlContext over a disk. `resolve` makes the user's path absolute. */
export function createFileReader(disk: Disk, resolve: (path: string) => string): KubectlContext['readFiles'] {
  const readFile = async (path: string) => ({ path, bytes: await readUserBytes(disk, resolve(path)) });
  const ignoreCode = (code: string | undefined) => (error: unknown) => {
    if (error instanceof DiskError && error.code === code) return undefined;
    throw error;
  };
  const listNames = (path: string) => disk.list(resolve(path)).catch(ignoreCode('notDirectory'));
  const collectPaths = async (
    folder: string,
    names: readonly string[],
    remainingDepth: number,
  ): Promise<string[]> => {
    const paths: string[] = [];
    for (const path of names.map((name) => `${folder.replace(/\/$/, '')}/${name}`)) {
      const childNames = remainingDepth > 0 ? await listNames(path).catch(ignoreCode('notFound')) : undefined;
      if (childNames !== undefined && remainingDepth === 1)
        throw new KubectlError(`${path} is nested too deeply`);
      paths.push(
        ...(childNames === undefined ? [path] : await collectPaths(path, childNames, remainingDepth - 1)),
      );
    }
    return paths;
  };
  return async (rootPath, namePattern, isRecursive) => {
    let path = rootPath;
    try {
      const names = await listNames(rootPath);
      if (names === undefined) return [await readFile(rootPath)];
      const files: UserFile[] = [];
      const paths = await collectPaths(rootPath, names, isRecursive ? depthMax : 0);
      for (path of paths.filter((candidate) => namePattern?.test(candidate) ?? true)) {
        // A dangling symlink is an error if it matches `namePattern`. Without a pattern, it is skipped.
        const size = await disk
          .fileSize(resolve(path))
          .catch(ignoreCode(namePattern ? undefined : 'notFound'));
        if (size !== undefined) files.push(await readFile(path));
      }
      return files;
    } catch (error) {
      if (error instanceof UserFileError) throw new KubectlError(`${path}: ${error.reason}`);
      if (!(error instanceof DiskError)) throw error;
      if (error.code === 'notFound' && path === rootPath) return undefined;
      throw new KubectlError(
        `open ${path}: ${error.code === 'notFound' ? 'no such file or directory' : error.message}`,
      );
    }
  };
}

export function parseFile<T>({ path, bytes }: UserFile, parse: (text: string) => T): T {
  try {
    return parseUserFile(path, bytes, parse);
  } catch (error) {
    throw error instanceof UserFileError ? new KubectlError(`error parsing ${error.message}`) : error;
  }
}

export async function readOneFile(context: FileContext, path: string): Promise<UserFile> {
  // The pattern matches no file name, so a directory yields an empty list.
  const files = path === '' ? undefined : await context.readFiles(path, /^$/);
  if (files?.[0] !== undefined) return files[0];
  throw new KubectlError(`error reading ${path}: ${files ? 'is a directory' : 'no such file or directory'}`);
}

export async function readText(context: FileContext, path: string): Promise<string> {
  return parseFile(await readOneFile(context, path), String);
}
