import type { Mount } from '@kubelab/kubelet/machine';
import { enforceLengthLimit, ProgramError, textLengthMax } from './errors.js';

const filesMax = 2_000;
const diskLengthMax = 8 * textLengthMax;

/**
 * An in-memory disk: file contents by path, without the leading slash. A folder exists if it has files, or an
 * entry whose path ends with a slash.
 */
export type TextDisk = Map<string, string>;

/** `/a//b/../c` -> `a/c` */
export function diskPath(path: string): string {
  const segments: string[] = [];
  for (const name of path.split('/'))
    if (name === '..') segments.pop();
    else if (name !== '' && name !== '.') segments.push(name);
  return segments.join('/');
}

const isWithin = (path: string, folder: string) => folder === '' || `${path}/`.startsWith(`${folder}/`);

export function removeTree(disk: TextDisk, folder: string): void {
  for (const path of [...disk.keys()]) if (isWithin(path, folder)) disk.delete(path);
}

interface DiskLocation {
  readonly disk: TextDisk;
  readonly path: string;
  readonly isReadOnly: boolean;
}

interface FilesOptions {
  readonly isReadOnly?: boolean;
  /** The disk of the node, and its folders that the container sees. */
  readonly node?: { readonly disk: TextDisk; readonly mounts: readonly Mount[] };
}

/**
 * The simulated file system of a container or of the user's machine. Paths are absolute. Failed writes throw
 * ProgramError.
 */
export class Files {
  readonly #root: DiskLocation;
  /** The files below /dev/fd, stored separately so that the dashboard's editor does not list them. */
  readonly #descriptorFiles: TextDisk = new Map();
  /** The volume mounts by container path, longest path first. */
  readonly #mounts: ReadonlyMap<string, DiskLocation>;

  constructor(root: TextDisk, { isReadOnly = false, node }: FilesOptions = {}) {
    this.#root = { disk: root, path: '', isReadOnly };
    const mounts = node?.mounts.map(
      ({ containerPath, hostPath, readonly = false }): [string, DiskLocation] => [
        diskPath(containerPath),
        { disk: node.disk, path: diskPath(hostPath), isReadOnly: readonly },
      ],
    );
    this.#mounts = new Map(mounts?.sort(([a], [b]) => b.length - a.length));
  }

  /** Returns undefined if the path is not a file. */
  read(file: string): string | undefined {
    const { disk, path } = this.#locate(file);
    return file === '/dev/null' ? '' : disk.get(path);
  }

  /** Returns the sorted names in a folder, or undefined if the path is not a folder. */
  list(folder: string): string[] | undefined {
    if (this.read(folder) !== undefined) return undefined;
    const { disk, path } = this.#locate(folder);
    const namesBelow = (paths: Iterable<string>, parent: string) =>
      [...paths]
        .filter((subpath) => isWithin(subpath, parent))
        .map((subpath) => diskPath(subpath.slice(parent.length)).split('/')[0] ?? '');
    const names = [...namesBelow(disk.keys(), path), ...namesBelow(this.#mounts.keys(), diskPath(folder))];
    if (names.length === 0 && diskPath(folder) !== '') return undefined;
    return [...new Set(names)].filter((name) => name !== '').sort();
  }

  /** Lists a folder recursively, as suffixes of its path: '' (the folder itself), '/a', '/a/b'. */
  walk(rootPath: string): string[] {
    const walkChild = (name: string) =>
      this.walk(`${rootPath}/${name}`).map((subpath) => `/${name}${subpath}`);
    return ['', ...(this.list(rootPath) ?? []).flatMap(walkChild)];
  }

  /** Lists the root file system, followed by the mounts, longest path first. Sizes are in characters. */
  get mounts() {
    return [['', this.#root] as const, ...this.#mounts].map(([path, { disk, isReadOnly }]) => {
      const used = [...disk].reduce((sum, [name, text]) => sum + name.length + text.length, 0);
      return { path: `/${path}`, isReadOnly, used, free: diskLengthMax - used };
    });
  }

  exists(path: string): boolean {
    return (this.read(path) ?? this.list(path)) !== undefined;
  }

  /** Creates missing folders too. */
  write(file: string, text: string): void {
    if (file === '/dev/null') return;
    if (this.list(file) !== undefined) throw new ProgramError(`can't create ${file}: Is a directory`);
    const { disk, path } = this.#locateWritable(file, 'create');
    writeWithinQuota(disk, path, enforceLengthLimit(text));
  }

  makeFolder(folder: string): void {
    if (this.exists(folder)) return;
    const { disk, path } = this.#locateWritable(folder, 'create');
    writeWithinQuota(disk, `${path}/`, '');
  }

  remove(rootPath: string): void {
    const { disk, path } = this.#locateWritable(rootPath, 'remove');
    removeTree(disk, path);
  }

  #locateWritable(path: string, action: string): DiskLocation {
    const location = this.#locate(path);
    if (location.isReadOnly && !path.startsWith('/dev/'))
      throw new ProgramError(`can't ${action} ${path}: Read-only file system`);
    return location;
  }

  #locate(absolutePath: string): DiskLocation {
    const path = diskPath(absolutePath);
    if (path.startsWith('dev/fd/')) return { disk: this.#descriptorFiles, path, isReadOnly: false };
    const [mountPath, location] = [...this.#mounts].find(([folder]) => isWithin(path, folder)) ?? [
      '',
      this.#root,
    ];
    return { ...location, path: diskPath(`${location.path}/${path.slice(mountPath.length)}`) };
  }
}

function writeWithinQuota(disk: TextDisk, path: string, text: string): void {
  let totalLength = path.length + text.length;
  for (const [otherPath, content] of disk)
    if (otherPath !== path) totalLength += otherPath.length + content.length;
  if (totalLength > diskLengthMax || (disk.size >= filesMax && !disk.has(path)))
    throw new ProgramError('No space left on device');
  disk.set(path, text);
}
