import { type Disk, DiskError, type DiskFile } from '../world.js';
import type { SimulationKernel } from './kernel.js';

const sectorBytes = 512;
const lockPollMs = 20;

/** Faults of a host's disk. They can be changed at any time. */
export interface DiskFaults {
  /** Every write and sync fails. */
  failing: boolean;
  /** Writes fail for lack of space. */
  full: boolean;
  /** Longest duration of a sync. */
  syncMsMax: number;
}

/** A file's content as programs see it, as it was last synced, and the writes in between. */
interface FileState {
  content: Uint8Array;
  synced: Uint8Array;
  /** Writes after the last sync, in order. */
  dirty: { readonly position: number; readonly data: Uint8Array }[];
}

/**
 * The directory entries that one call changed. A rename changes two; after a crash both changes are there or
 * neither.
 */
type NameChange = readonly { readonly path: string; readonly file: FileState | undefined }[];

/**
 * A host's disk, in memory. Synced contents and names survive a crash of the host. A crash keeps a random
 * subset of the sectors of unsynced writes, and a random prefix of the unsynced creates, renames and
 * removals.
 */
export class SimulatedDisk {
  readonly faults: DiskFaults = { failing: false, full: false, syncMsMax: 2 };
  /** If true, disk operations take no virtual time. */
  isInstant = false;
  readonly #kernel: SimulationKernel;
  #filesByPath = new Map<string, FileState>();
  #durableFilesByPath = new Map<string, FileState>();
  #nameChanges: NameChange[] = [];
  readonly #folders = new Set<string>(['/']);
  readonly #locks = new Map<string, { readonly holder: string }>();

  constructor(kernel: SimulationKernel) {
    this.#kernel = kernel;
  }

  releaseLocks(): void {
    this.#locks.clear();
  }

  /** Simulates a power cut: decides at random which unsynced changes survive. */
  crash(): void {
    this.releaseLocks();
    const { random } = this.#kernel;
    const survivingChanges = this.#nameChanges.slice(0, random.int(this.#nameChanges.length + 1));
    for (const change of survivingChanges) this.#makeDurable(change);
    this.#nameChanges = [];
    this.#filesByPath = new Map(this.#durableFilesByPath);
    for (const file of new Set(this.#filesByPath.values())) this.#applyTornWrites(file);
  }

  /** Returns the synced contents of the files below the folder, by path. */
  copyFolder(folder: string): Map<string, Uint8Array> {
    const files = [...this.#durableFilesByPath].filter(([path]) => path.startsWith(`${folder}/`));
    return new Map(files.map(([path, { synced }]) => [path, synced.slice()]));
  }

  /** Replaces all files below the folder, durably. The host must be down. */
  replaceFolder(folder: string, files: ReadonlyMap<string, Uint8Array>): void {
    for (const path of this.copyFolder(folder).keys()) this.#durableFilesByPath.delete(path);
    for (const [path, bytes] of files)
      this.#durableFilesByPath.set(path, { content: bytes.slice(), synced: bytes.slice(), dirty: [] });
    this.#filesByPath = new Map(this.#durableFilesByPath);
  }

  /**
   * Decides for each unsynced write whether it survives completely, not at all, or in some of its sectors.
   */
  #applyTornWrites(file: FileState): void {
    const { random } = this.#kernel;
    let content: Uint8Array = file.synced.slice();
    for (const { position, data } of file.dirty) {
      // Of all writes, 40% are lost, 20% survive, 20% keep their first sectors, and 20% keep random sectors.
      const roll = random.next();
      if (roll < 0.4) continue;
      if (roll < 0.6) {
        content = overlay(content, position, data);
        continue;
      }
      const keepsPrefixOnly = roll < 0.8;
      // Sectors are aligned with the file, so a write may begin in the middle of one.
      const offsetInSector = position % sectorBytes;
      const sectorCount = Math.ceil((offsetInSector + data.byteLength) / sectorBytes);
      const prefixSectors = random.int(sectorCount + 1);
      for (let sector = 0; sector < sectorCount; sector += 1) {
        if (keepsPrefixOnly ? sector >= prefixSectors : random.next() < 0.5) continue;
        const end = (sector + 1) * sectorBytes - offsetInSector;
        const start = Math.max(0, end - sectorBytes);
        content = overlay(content, position + start, data.subarray(start, end));
      }
    }
    file.content = content;
    file.synced = content.slice();
    file.dirty = [];
  }

  /** The disk as the processes of the host see it. */
  view(): Disk {
    return {
      open: (path, options) =>
        this.#withLatency(async () => this.#open(path, options?.create === true, options?.truncate === true)),
      readFile: (path) => this.#withLatency(async () => this.#requireFile(path).content.slice()),
      fileSize: (path) =>
        this.#withLatency(async () =>
          this.#folders.has(path) ? undefined : this.#requireFile(path).content.length,
        ),
      writeFileAtomic: (path, data) =>
        this.#withLatency(async () => {
          this.#requireWritable(path);
          if (!this.isInstant) await this.#kernel.delay(this.#randomSyncMs());
          this.#requireWritable(path);
          const content = typeof data === 'string' ? new TextEncoder().encode(data) : new Uint8Array(data);
          const file = { content, synced: content.slice(), dirty: [] };
          this.#dropPendingChanges(path);
          this.#filesByPath.set(path, file);
          this.#durableFilesByPath.set(path, file);
        }),
      list: (path) => this.#withLatency(async () => this.#list(path)),
      exists: (path) =>
        this.#withLatency(
          async () => this.#filesByPath.has(path) || this.#folders.has(path) || this.#list(path).length > 0,
        ),
      makeDirectory: (path) => this.#withLatency(async () => void this.#folders.add(path)),
      rename: (from, to) =>
        this.#withLatency(async () => {
          const file = this.#requireFile(from);
          if (from === to) return;
          this.#applyNameChange([
            { path: to, file },
            { path: from, file: undefined },
          ]);
        }),
      remove: (path) =>
        this.#withLatency(async () => {
          for (const name of [...this.#filesByPath.keys()])
            if (name === path || name.startsWith(`${path}/`))
              this.#applyNameChange([{ path: name, file: undefined }]);
          for (const folder of this.#folders)
            if (folder === path || folder.startsWith(`${path}/`)) this.#folders.delete(folder);
        }),
      syncDirectory: (path) =>
        this.#withLatency(async () => {
          this.#requireWritable(path);
          if (!this.isInstant) await this.#kernel.delay(this.#randomSyncMs());
          this.#requireWritable(path);
          const isInFolder = (name: string) => name.startsWith(`${path}/`);
          const affectsFolder = (change: NameChange) => change.some(({ path: name }) => isInFolder(name));
          for (const change of this.#nameChanges.filter(affectsFolder)) this.#makeDurable(change);
          this.#nameChanges = this.#nameChanges.filter((change) => !affectsFolder(change));
        }),
      freeBytes: () => Promise.resolve(this.faults.full ? 0 : 2 ** 40),
      lock: async (path, { holder, waitMs }) => {
        for (let waitedMs = 0; this.#locks.has(path) && waitedMs < waitMs; waitedMs += lockPollMs)
          await this.#kernel.delay(lockPollMs);
        const existingLock = this.#locks.get(path);
        if (existingLock !== undefined)
          throw new DiskError('inUse', path, `${path} is in use by ${existingLock.holder}`);
        const lock = { holder };
        this.#locks.set(path, lock);
        const release = async () => void (this.#locks.get(path) === lock && this.#locks.delete(path));
        return { unsupportedCode: undefined, release };
      },
    };
  }

  async #withLatency<T>(work: () => Promise<T>): Promise<T> {
    if (!this.isInstant) await this.#kernel.delay(0.02 + this.#kernel.random.next() * 0.1);
    return work();
  }

  #randomSyncMs(): number {
    return 0.1 + this.#kernel.random.next() * this.faults.syncMsMax;
  }

  #requireWritable(path: string): void {
    if (this.faults.failing) throw new DiskError('io', path, `${path}: input/output error (simulated)`);
    if (this.faults.full)
      throw new DiskError('noSpace', path, `${path}: no space left on device (simulated)`);
  }

  #requireFile(path: string): FileState {
    const file = this.#filesByPath.get(path);
    if (file === undefined) throw new DiskError('notFound', path, `${path}: no such file`);
    return file;
  }

  #list(path: string): string[] {
    const prefix = `${path}/`;
    const childNames = [...this.#filesByPath.keys(), ...this.#folders]
      .filter((name) => name.startsWith(prefix))
      .map((name) => name.slice(prefix.length).split('/')[0] ?? '');
    return [...new Set(childNames)].filter((name) => name !== '').sort();
  }

  #applyNameChange(change: NameChange): void {
    applyChange(this.#filesByPath, change);
    this.#nameChanges.push(change);
  }

  #makeDurable(change: NameChange): void {
    applyChange(this.#durableFilesByPath, change);
  }

  /** Drops earlier pending changes of a name that has just become durable. */
  #dropPendingChanges(path: string): void {
    this.#nameChanges = this.#nameChanges
      .map((change) => change.filter((entry) => entry.path !== path))
      .filter((change) => change.length > 0);
  }

  #open(path: string, create: boolean, truncate: boolean): DiskFile {
    if (!this.#filesByPath.has(path)) {
      if (!create) throw new DiskError('notFound', path, `${path}: no such file`);
      this.#requireWritable(path);
      this.#applyNameChange([
        { path, file: { content: new Uint8Array(0), synced: new Uint8Array(0), dirty: [] } },
      ]);
    }
    const file = this.#requireFile(path);
    if (truncate) {
      file.content = new Uint8Array(0);
      file.synced = new Uint8Array(0);
      file.dirty = [];
    }
    return {
      path,
      size: () => this.#withLatency(async () => file.content.byteLength),
      read: (position, length) =>
        this.#withLatency(async () => file.content.slice(position, position + length)),
      write: (position, parts) =>
        this.#withLatency(async () => {
          this.#requireWritable(path);
          const data = new Uint8Array(Buffer.concat(parts));
          file.content = overlay(file.content, position, data);
          file.dirty.push({ position, data });
        }),
      truncate: (size) =>
        this.#withLatency(async () => {
          this.#requireWritable(path);
          file.content = resize(file.content, size);
          file.synced = file.synced.slice(0, size);
          // Truncate these writes, do not remove them: a sync in progress counts them.
          file.dirty = file.dirty.map(({ position, data }) => ({
            position: Math.min(position, size),
            data: data.subarray(0, Math.max(0, size - position)),
          }));
        }),
      sync: () =>
        this.#withLatency(async () => {
          const pendingWriteCount = file.dirty.length;
          const content = file.content;
          if (!this.isInstant) await this.#kernel.delay(this.#randomSyncMs());
          // If the sync fails, its writes stay unsynced, and the next crash decides which of them survive.
          this.#requireWritable(path);
          const flushedContent = file.dirty
            .slice(0, pendingWriteCount)
            .reduce((merged, write) => overlay(merged, write.position, write.data), file.synced);
          // truncate() may have made the file longer than its last write.
          const wasResized =
            file.dirty.length === pendingWriteCount && flushedContent.byteLength !== content.byteLength;
          file.synced = wasResized ? content.slice() : flushedContent;
          file.dirty = file.dirty.slice(pendingWriteCount);
        }),
      close: () => Promise.resolve(),
    };
  }
}

function applyChange(filesByPath: Map<string, FileState>, change: NameChange): void {
  for (const { path, file } of change) {
    if (file === undefined) filesByPath.delete(path);
    else filesByPath.set(path, file);
  }
}

/** Returns a copy with the new size; added bytes are zero. */
function resize(content: Uint8Array, size: number): Uint8Array {
  const result = new Uint8Array(size);
  result.set(content.subarray(0, size));
  return result;
}

/**
 * Writes `data` over `content` at a position. Reuses the memory where it has room, since
 * logs grow by many small writes.
 */
function overlay(content: Uint8Array, position: number, data: Uint8Array): Uint8Array {
  const end = position + data.byteLength;
  const result = end > content.byteLength ? grow(content, end) : content;
  result.set(data, position);
  return result;
}

/**
 * Enlarges the array. Memory past the end of a file belongs to that file and was never written, so it holds
 * zeros.
 */
function grow(content: Uint8Array, size: number): Uint8Array {
  const { buffer, byteOffset, byteLength } = content;
  if (byteOffset === 0 && buffer.byteLength >= size) return new Uint8Array(buffer, 0, size);
  const result = new Uint8Array(new ArrayBuffer(Math.max(size, 2 * byteLength)), 0, size);
  result.set(content);
  return result;
}
