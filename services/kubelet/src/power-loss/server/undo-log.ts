import type { WritebackLimits } from '../contract.js';

export interface UndoableFile {
  size(): number;
  /** Returns a copy of a range that lies within the file. */
  read(offset: number, length: number): Uint8Array;
  write(offset: number, bytes: Uint8Array): void;
  resize(size: number): void;
  /** The file must stay reachable from retain() until release(), even if it is closed or renamed. */
  retain(): void;
  release(): void;
}

interface UndoRecord {
  readonly file: UndoableFile;
  readonly atMs: number;
  readonly offset: number;
  readonly writtenBytes: number;
  readonly oldBytes: Uint8Array;
  /** The file's size before the write, or the smallest size to which it was truncated since. */
  oldSize: number;
}

/** An estimate of a record's memory without its `oldBytes`. */
const recordOverheadBytes = 512;
/** A full log shrinks to this share of its limit, so that not every write has to evict a record. */
const shareAfterEviction = 0.9;
const noBytes = new Uint8Array();

/**
 * Applies writes to files at once, and remembers how to undo those that are not durable (../contract.ts).
 * Making a write durable only means forgetting its record.
 */
export class UndoLog {
  readonly #limits: WritebackLimits;
  readonly #nowMs: () => number;
  /** All sets are ordered from oldest to newest. */
  readonly #records = new Set<UndoRecord>();
  readonly #recordsByFile = new Map<UndoableFile, Set<UndoRecord>>();
  #memoryBytes = 0;

  constructor(limits: WritebackLimits, nowMs: () => number) {
    this.#limits = limits;
    this.#nowMs = nowMs;
  }

  write(file: UndoableFile, offset: number, bytes: Uint8Array): void {
    this.#remember(file, offset, bytes.length);
    file.write(offset, bytes);
  }

  resize(file: UndoableFile, size: number): void {
    const grows = size > file.size();
    if (grows) this.#remember(file, size, 0);
    file.resize(size);
    if (grows) return;
    for (const record of this.#recordsByFile.get(file) ?? []) record.oldSize = Math.min(record.oldSize, size);
  }

  hasUnsyncedWrites(file: UndoableFile): boolean {
    return this.#recordsByFile.has(file);
  }

  sync(file: UndoableFile): void {
    for (const record of this.#recordsByFile.get(file) ?? []) this.#forget(record);
  }

  syncAll(): void {
    this.#forgetOldestWhile(() => true);
  }

  /** Makes the writes durable that have reached the age limit. */
  expire(): void {
    const thresholdMs = this.#nowMs() - this.#limits.ageMs;
    this.#forgetOldestWhile(({ atMs }) => atMs <= thresholdMs);
  }

  /** Undoes the writes that are not durable, and returns their total size. */
  rollBack(): number {
    this.expire();
    let droppedBytes = 0;
    for (const { file, offset, oldBytes, oldSize, writtenBytes } of [...this.#records].reverse()) {
      if (offset < oldSize) file.write(offset, oldBytes.subarray(0, oldSize - offset));
      droppedBytes += writtenBytes;
    }
    for (const [file, [oldest]] of this.#recordsByFile) {
      if (oldest !== undefined) file.resize(oldest.oldSize);
    }
    this.syncAll();
    return droppedBytes;
  }

  #remember(file: UndoableFile, offset: number, writtenBytes: number): void {
    const oldSize = file.size();
    const oldBytes = offset < oldSize ? file.read(offset, Math.min(writtenBytes, oldSize - offset)) : noBytes;
    const record = { file, atMs: this.#nowMs(), offset, writtenBytes, oldBytes, oldSize };
    const fileRecords = this.#recordsByFile.get(file) ?? new Set();
    if (fileRecords.size === 0) file.retain();
    this.#recordsByFile.set(file, fileRecords.add(record));
    this.#records.add(record);
    this.#memoryBytes += oldBytes.length + recordOverheadBytes;
    if (this.#memoryBytes <= this.#limits.memoryBytes) return;
    this.#forgetOldestWhile(() => this.#memoryBytes > this.#limits.memoryBytes * shareAfterEviction);
  }

  #forgetOldestWhile(condition: (record: UndoRecord) => boolean): void {
    for (const record of this.#records) {
      if (!condition(record)) return;
      this.#forget(record);
    }
  }

  #forget(record: UndoRecord): void {
    const fileRecords = this.#recordsByFile.get(record.file);
    this.#records.delete(record);
    this.#memoryBytes -= record.oldBytes.length + recordOverheadBytes;
    fileRecords?.delete(record);
    if (fileRecords?.size !== 0) return;
    this.#recordsByFile.delete(record.file);
    record.file.release();
  }
}
