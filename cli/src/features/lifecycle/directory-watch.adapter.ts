import {
  closeSync,
  existsSync,
  fstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readlinkSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { clusterPaths } from '@kubelab/supervisor/cluster';
import { codeOf } from '@kubelab/world/helpers';

/** `movedTo` is undefined if the directory was deleted, emptied, unmounted or moved to another disk. */
export interface DirectoryLoss {
  readonly movedTo?: string;
}

const identify = (path: string) => statSync(path, { bigint: true, throwIfNoEntry: false });

function isAt(descriptor: number, path: string): boolean {
  const [own, found] = [fstatSync(descriptor, { bigint: true }), identify(path)];
  return own.ino === found?.ino && own.dev === found.dev;
}

/**
 * Returns a function that says whether a data directory has left its path. The directory stays open until the
 * process exits, so a new directory at the same path cannot get its inode number.
 */
export function watchDirectory(dataDirectory: string): () => DirectoryLoss | undefined {
  const descriptor = openSync(dataDirectory, 'r');
  const { clusterFile, pki } = clusterPaths(dataDirectory);
  return () => {
    try {
      if (isAt(descriptor, dataDirectory)) return identify(clusterFile) || identify(pki) ? undefined : {};
      const link = `/proc/self/fd/${descriptor}`;
      const movedTo = existsSync(link) ? readlinkSync(link) : undefined;
      return movedTo !== undefined && isAt(descriptor, movedTo) ? { movedTo } : {};
    } catch (error) {
      if (codeOf(error) === '') throw error;
      // Other errors, such as a missing permission, do not show that the directory is gone.
      return ['ENOTDIR', 'ESTALE', 'ENOENT'].includes(codeOf(error)) ? {} : undefined;
    }
  };
}

export const isNodeName = (name: string): boolean => /^node-\d+$/.test(name);

/** Tells the nodes' original folders from later ones at the same paths, by keeping them open. */
export class NodeFolders {
  readonly #dataDirectory: string;
  readonly #descriptors = new Map<string, number>();

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory;
    this.remember();
  }

  /** Takes the present folders to be the originals. */
  remember(): void {
    try {
      for (const name of readdirSync(this.#dataDirectory).filter(isNodeName)) {
        if (this.isOriginal(name)) continue;
        const previous = this.#descriptors.get(name);
        this.#descriptors.set(name, openSync(`${this.#dataDirectory}/${name}`, 'r'));
        if (previous !== undefined) closeSync(previous);
      }
    } catch (error) {
      // A folder is being removed at this moment. The next call tries again.
      if (codeOf(error) === '') throw error;
    }
  }

  isOriginal(name: string): boolean {
    const descriptor = this.#descriptors.get(name);
    return descriptor !== undefined && isAt(descriptor, `${this.#dataDirectory}/${name}`);
  }
}

export function createTemporaryFolder(): string {
  return mkdtempSync(`${tmpdir()}/kubelab-`);
}
