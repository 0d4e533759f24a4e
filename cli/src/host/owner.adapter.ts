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

/**
 * Records the owner of a file, or of its directory if the file does not exist. The returned function restores
 * that owner after root in a container has written the file.
 */
export function rememberOwner(path: string): () => void {
  const referencePath = [path, dirname(path)].find(existsSync);
  const owner = referencePath === undefined ? undefined : lstatSync(referencePath);
  return () => {
    if (owner !== undefined && existsSync(path) && lstatSync(path).uid !== owner.uid)
      lchownSync(path, owner.uid, owner.gid);
  };
}
