import { closeSync, fstatSync, mkdirSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';

/** Default size limit of a log file. With the previous file, a component uses up to twice as much. */
export const logFileMiB = 16;

/**
 * Appends lines to a file. If a line would exceed `bytesMax`, the file is renamed to `PATH.1`, which replaces
 * the previous one, and a new file starts. 0 means no limit. Writes are synchronous, because the last lines
 * before a crash are the most important ones.
 */
export class LogFile {
  readonly #path: string;
  readonly #bytesMax: number;
  #fd: number;
  #fileBytes: number;

  constructor(path: string, bytesMax: number) {
    this.#path = path;
    this.#bytesMax = bytesMax;
    mkdirSync(dirname(path), { recursive: true });
    this.#fd = openSync(path, 'a', 0o600);
    this.#fileBytes = fstatSync(this.#fd).size;
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    const isFull =
      this.#bytesMax > 0 && this.#fileBytes > 0 && this.#fileBytes + bytes.length > this.#bytesMax;
    try {
      if (isFull) this.#rotate();
      let writtenBytes = 0;
      while (writtenBytes < bytes.length) writtenBytes += writeSync(this.#fd, bytes, writtenBytes);
      this.#fileBytes += writtenBytes;
    } catch {
      // If the disk is full or fails, log lines are lost. This cannot be reported anywhere, and the component
      // continues.
    }
  }

  #rotate(): void {
    renameSync(this.#path, `${this.#path}.1`);
    const newFd = openSync(this.#path, 'a', 0o600);
    closeSync(this.#fd);
    this.#fd = newFd;
    this.#fileBytes = 0;
  }
}
