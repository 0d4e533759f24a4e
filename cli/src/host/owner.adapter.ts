import { existsSync, lchownSync, lstatSync } from 'node:fs';
import { chown, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/**
 * Changes the owner of files and directories to the owner of `referencePath`. Skips files that already have
 * this owner, because some shared file systems show one owner for all files and refuse changes.
 */
export async function copyOwnership(referencePath: string, paths: readonly string[]): Promise<void> {
  const { uid, gid } = await stat(referencePath);
  for (const path of paths) {
    const current = await stat(path);
    if (current.uid !== uid || current.gid !== gid) await chown(path, uid, gid);
  }
}

/** Gives the files that root in a container writes back to the user. */
export class OwnerRecords {
  readonly #owners = new Map<string, { uid: number; gid: number }>();

  /** Records the owner of a path. A missing path and its missing parents get that of the closest folder. */
  remember(path: string): { uid: number; gid: number } {
    const isMissing = !existsSync(path) && dirname(path) !== path;
    const owner = this.#owners.get(path) ?? (isMissing ? this.remember(dirname(path)) : lstatSync(path));
    this.#owners.set(path, owner);
    return owner;
  }

  restore(): void {
    for (const [path, { uid, gid }] of this.#owners) {
      if (existsSync(path) && lstatSync(path).uid !== uid) lchownSync(path, uid, gid);
    }
  }
}
