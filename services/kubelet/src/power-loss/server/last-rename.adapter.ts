import { chmodSync, chownSync, constants, copyFileSync, renameSync, utimesSync } from 'node:fs';
import type { WritebackLimits } from '../contract.js';
import { type Inode, type Location, pathOf } from './inodes.adapter.js';
import type { Request } from './protocol.js';

export interface Rename {
  readonly from: Location;
  readonly to: Location;
  readonly file: Inode;
  /** The file that had the name `to`. */
  readonly replaced: Inode | undefined;
}

/**
 * A journaling file system makes changes of metadata durable in order, and commits its whole journal for any
 * sync. An earlier rename can therefore be lost only if all later changes are lost too, and those that these
 * operations make are never undone.
 */
const committingOperations = new Set<Request['operation']>([
  'fsync',
  'fsyncdir',
  'setattr',
  'create',
  'mkdir',
  'mknod',
  'symlink',
  'link',
  'unlink',
  'rmdir',
  'rename',
  'rename2',
]);

/**
 * Remembers how to undo the volume's latest rename until it is durable (../contract.ts). This exposes a
 * program that replaces a file atomically, but does not sync the directory.
 */
export class LastRename {
  readonly #limits: WritebackLimits;
  readonly #nowMs: () => number;
  #pending: (Rename & { readonly atMs: number }) | undefined;

  constructor(limits: WritebackLimits, nowMs: () => number) {
    this.#limits = limits;
    this.#nowMs = nowMs;
  }

  /** Call this before a request is handled. */
  commitBefore({ operation, body }: Request): void {
    const isSyncedWrite = operation === 'write' && (body.readUInt32LE(32) & constants.O_DSYNC) !== 0;
    if (isSyncedWrite || committingOperations.has(operation)) this.commit();
  }

  /** Call this after a rename, with the files that had the two names before it. */
  remember(rename: Rename): void {
    this.commit();
    if (!this.#canUndo(rename)) return;
    for (const inode of inodesOf(rename)) inode.retain();
    this.#pending = { ...rename, atMs: this.#nowMs() };
  }

  commit(): void {
    for (const inode of this.#pending ? inodesOf(this.#pending) : []) inode.release();
    this.#pending = undefined;
  }

  /** Makes the rename durable if it has reached the age limit. */
  expire(): void {
    if (this.#pending && this.#pending.atMs <= this.#nowMs() - this.#limits.ageMs) this.commit();
  }

  /**
   * Undoes a rename that is not durable, and returns the size of the renamed file. The inodes keep their
   * outdated names, so the volume cannot be served afterwards.
   */
  rollBack(): number {
    this.expire();
    if (this.#pending === undefined) return 0;
    const { from, to, file, replaced } = this.#pending;
    const droppedBytes = file.size();
    renameSync(pathOf(to), pathOf(from));
    try {
      if (replaced !== undefined) restoreDeleted(replaced, pathOf(to));
    } catch (error) {
      // On a full disk, keep the rename. A partial copy is a state that no real power loss leaves.
      renameSync(pathOf(from), pathOf(to));
      throw error;
    }
    this.commit();
    return droppedBytes;
  }

  #canUndo({ file, replaced }: Rename): boolean {
    if (!isRegularFile(file)) return false;
    if (replaced === undefined) return true;
    // The replaced file is restored from a copy, which could not be a hard link of another name.
    const { nlink, size } = replaced.attributes();
    return isRegularFile(replaced) && nlink === 0n && size <= this.#limits.memoryBytes;
  }
}

const inodesOf = ({ from, to, file, replaced }: Rename): Inode[] =>
  [from.parent, to.parent, file, replaced].filter((inode) => inode !== undefined);

const isRegularFile = (inode: Inode): boolean =>
  (Number(inode.attributes().mode) & constants.S_IFMT) === constants.S_IFREG;

/** Linux cannot link a deleted file into a directory again, so this creates a copy. */
function restoreDeleted(inode: Inode, path: Buffer): void {
  const { uid, gid, mode, atimeNs, mtimeNs } = inode.attributes();
  copyFileSync(inode.path(), path, constants.COPYFILE_EXCL);
  chownSync(path, Number(uid), Number(gid));
  chmodSync(path, Number(mode) & 0o7777);
  utimesSync(path, String(Number(atimeNs) / 1e9), String(Number(mtimeNs) / 1e9));
}
