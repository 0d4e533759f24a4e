import { dirname } from 'node:path';
import type { Disk } from '@kubelab/world';

/** Keeps the folder of `--report` equal to the latest report. It deletes only files that it has written. */
export class ReportFolder {
  readonly #disk: Disk;
  readonly #resolve: (name: string) => string;
  readonly #written = new Map<string, string | Uint8Array>();
  #lastWrite: Promise<void> = Promise.resolve();

  /** `resolve` is called for each file, because in Compose that also gives the file to the user. */
  constructor(disk: Disk, resolve: (name: string) => string) {
    this.#disk = disk;
    this.#resolve = resolve;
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
      const path = this.#resolve(name);
      await this.#disk.makeDirectory(dirname(path));
      await this.#disk.writeFileAtomic(path, content, { mode: 0o644 });
      this.#written.set(name, content);
    }
    for (const name of [...this.#written.keys()].filter((known) => !files.has(known))) {
      await this.#disk.remove(this.#resolve(name));
      this.#written.delete(name);
    }
  }
}
