import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readSync,
  realpathSync,
  writeSync,
} from 'node:fs';
import { type Attributes, errno, rootId, systemError } from './protocol.js';
import type { UndoableFile } from './undo-log.js';

const O_PATH = 0o10000000;

/** A name in a directory. */
export interface Location {
  readonly parent: Inode | undefined;
  /** One character per byte. Without a parent, it is the absolute path of the volume. */
  readonly name: string;
}

export function pathOf({ parent, name }: Location): Buffer {
  if (parent === undefined) return Buffer.from(name, 'latin1');
  return Buffer.concat([parent.path(), Buffer.from(`/${name}`, 'latin1')]);
}

export function attributesAt(location: Location): Attributes | undefined {
  return lstatSync(pathOf(location), { bigint: true, throwIfNoEntry: false });
}

/**
 * A file of the volume's folder. It is reached by its latest name, so that a volume can have more files than
 * a process can open. The kernel resolves symlinks and requests run one at a time, so no path leads through a
 * symlink.
 */
export class Inode implements UndoableFile {
  readonly id: number;
  readonly #onUnused: () => void;
  /** An O_PATH descriptor replaces a name that was removed. */
  #location: Location | number;
  /** Counts the kernel's lookups, the inodes located in this one, open files and the undo log. */
  #references = 0;
  #openCount = 0;
  /** Whether the content is on the real disk. An earlier server may have left unsynced writes. */
  #content: 'unknown' | 'dirty' | 'flushed' = 'unknown';
  #descriptor: number | undefined;

  constructor(id: number, location: Location, onUnused: () => void) {
    this.id = id;
    this.#location = location;
    this.#onUnused = onUnused;
    location.parent?.retain();
  }

  retain(): void {
    this.#references += 1;
  }

  release(count = 1): void {
    this.#references -= count;
    if (this.#references > 0) return;
    this.#leaveLocation();
    this.#onUnused();
  }

  get hasName(): boolean {
    return typeof this.#location !== 'number';
  }

  path(): Buffer {
    const location = this.#location;
    return typeof location === 'number' ? Buffer.from(`/proc/self/fd/${location}`) : pathOf(location);
  }

  moveTo(location: Location | number): void {
    if (typeof location !== 'number') location.parent?.retain();
    this.#leaveLocation();
    this.#location = location;
  }

  /** Calls `remove`, which removes one of the file's names, and keeps the file reachable. */
  losingName({ parent, name }: Location, remove: () => void): void {
    const location = this.#location;
    if (typeof location === 'number' || location.parent !== parent || location.name !== name) {
      remove();
      return;
    }
    const descriptor = openSync(this.path(), O_PATH | constants.O_NOFOLLOW);
    try {
      remove();
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
    this.moveTo(descriptor);
  }

  attributes(): Attributes {
    const target = this.#descriptor ?? this.#location;
    return typeof target === 'number'
      ? fstatSync(target, { bigint: true })
      : lstatSync(pathOf(target), { bigint: true });
  }

  /** All opens of a regular file share one descriptor. */
  open(): number {
    this.#descriptor ??= openSync(this.path(), constants.O_RDWR | (this.hasName ? constants.O_NOFOLLOW : 0));
    this.#openCount += 1;
    this.retain();
    return this.#descriptor;
  }

  close(): void {
    this.#openCount -= 1;
    if (this.#openCount === 0 && this.#descriptor !== undefined) {
      closeSync(this.#descriptor);
      this.#descriptor = undefined;
    }
    this.release();
  }

  withDescriptor<T>(use: (descriptor: number) => T): T {
    const descriptor = this.open();
    try {
      return use(descriptor);
    } finally {
      this.close();
    }
  }

  size(): number {
    return this.withDescriptor((descriptor) => fstatSync(descriptor).size);
  }

  read(offset: number, length: number): Uint8Array {
    // A slice of Node.js's buffer pool would keep the whole pool in memory.
    const bytes = Buffer.allocUnsafeSlow(length);
    const count = this.withDescriptor((descriptor) => readSync(descriptor, bytes, 0, length, offset));
    return bytes.subarray(0, count);
  }

  write(offset: number, bytes: Uint8Array): void {
    this.#content = 'dirty';
    this.withDescriptor((descriptor) => {
      let count = 0;
      while (count < bytes.length)
        count += writeSync(descriptor, bytes, count, bytes.length - count, offset + count);
    });
  }

  resize(size: number): void {
    this.#content = 'dirty';
    this.withDescriptor((descriptor) => ftruncateSync(descriptor, size));
  }

  get isDirty(): boolean {
    return this.#content === 'dirty';
  }

  /** Syncs the file to the real disk. */
  flush(scope: 'data' | 'all'): void {
    if (scope === 'data' && this.#content === 'flushed') return;
    this.withDescriptor(scope === 'data' ? fdatasyncSync : fsyncSync);
    this.#content = 'flushed';
  }

  #leaveLocation(): void {
    if (typeof this.#location === 'number') closeSync(this.#location);
    else this.#location.parent?.release();
  }
}

/** The inodes in use. The kernel's inode cache and the undo log limit their number. */
export class InodeTable {
  readonly #byId = new Map<number, Inode>();
  readonly #byNumber = new Map<bigint, Inode>();
  #nextId = rootId;

  constructor(folder: string) {
    // The second reference keeps the root if the kernel forgets it.
    this.lookUp({ parent: undefined, name: realpathSync.native(folder, 'latin1') }).retain();
  }

  get(id: number): Inode {
    const inode = this.#byId.get(id);
    if (inode === undefined) throw systemError(errno.ESTALE);
    return inode;
  }

  flushDirtyFiles(): void {
    for (const inode of this.#byId.values()) if (inode.isDirty) inode.flush('all');
  }

  forget(id: number, lookupCount: number): void {
    this.#byId.get(id)?.release(lookupCount);
  }

  /** Returns the inode with this name if it is in use. */
  find(location: Location): Inode | undefined {
    const attributes = attributesAt(location);
    return attributes && this.#byNumber.get(attributes.ino);
  }

  /** Returns the inode with this name, and counts a reference that forget() releases. */
  lookUp(location: Location): Inode {
    const attributes = attributesAt(location);
    if (attributes === undefined) throw systemError(errno.ENOENT);
    const inode = this.#byNumber.get(attributes.ino) ?? this.#add(attributes.ino, location);
    inode.moveTo(location);
    inode.retain();
    return inode;
  }

  #add(number: bigint, location: Location): Inode {
    const id = this.#nextId++;
    const inode = new Inode(id, location, () => {
      this.#byId.delete(id);
      this.#byNumber.delete(number);
    });
    this.#byId.set(id, inode);
    this.#byNumber.set(number, inode);
    return inode;
  }
}
