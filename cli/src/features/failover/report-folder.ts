import { dirname, join } from 'node:path';
import type { Disk } from '@kubelab/world';

/** Keeps the folder of `--report` equal to the latest report. It deletes only files that it has written. */
export class ReportFolder {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #written = new Map<string, string | Uint8Array>();
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  /** Overlapping calls take effect in order. Rejects with DiskError. */
  write(files: ReadonlyMap<string, string | Uint8Array>): Promise<void> {
    const update = (): Promise<void> => this.#update(files);
    this.#lastWrite = this.#lastWrite.then(update, update);
    return this.#lastWrite;
  }

  async #update(files: ReadonlyMap<string, string | Uint8Array>): Promise<void> {
    // The reports are listed first, and must not link to a file that does not exist yet.
    for (const [name, content] of [...files].reverse()) {
      if (this.#written.get(name) === content) continue;
      const path = join(this.#path, name);
      await this.#disk.makeDirectory(dirname(path));
      await this.#disk.writeFileAtomic(path, content, { mode: 0o644 });
      this.#written.set(name, content);
    }
    for (const name of [...this.#written.keys()].filter((known) => !files.has(known))) {
      await this.#disk.remove(join(this.#path, name));
      this.#written.delete(name);
    }
  }
}
