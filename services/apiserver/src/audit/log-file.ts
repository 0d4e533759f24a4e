import type { World } from '@kubelab/world';
import type { AuditSink } from './contract.js';

/** Limit of buffered events. If the disk hangs, events beyond it are dropped. */
const pendingBytesMax = 64 * 2 ** 20;

export interface RotationLimits {
  readonly bytesMax: number;
  /** Limits for the rotated files. 0: no limit. */
  readonly backupsMax: number;
  readonly ageMsMax: number;
}

/**
 * Appends audit events to the log file and rotates it. A full `audit.log` is renamed to
 * `audit-2026-01-31T12-00-00.000.log`, as kube-apiserver does. The file is opened for each batch of lines, so
 * users may move, empty or delete it at any time.
 */
export class AuditLogFile implements AuditSink {
  readonly #world: Pick<World, 'disk' | 'clock'>;
  readonly #path: string;
  readonly #pathParts: { readonly folder: string; readonly stem: string; readonly extension: string };
  readonly #rotation: RotationLimits;
  #pendingLines: Uint8Array[] = [];
  #pendingBytes = 0;
  #lastWrite: Promise<void> = Promise.resolve();
  #rotatedAtMs = 0;

  constructor(world: Pick<World, 'disk' | 'clock'>, path: string, rotation: RotationLimits) {
    this.#world = world;
    this.#path = path;
    this.#rotation = rotation;
    const [, folder = './', stem = '', extension = ''] = /^(.*[/\\])?(.*?)(\.[^.]*)?$/s.exec(path) ?? [];
    this.#pathParts = { folder, stem, extension };
  }

  /** Rejects with DiskError if the file cannot be written. */
  async prepare(): Promise<void> {
    await this.#world.disk.makeDirectory(this.#pathParts.folder);
    await this.#append();
  }

  write(line: string): Promise<void> {
    if (this.#pendingBytes > pendingBytesMax) return Promise.reject(new Error('the disk is too slow'));
    const bytes = Buffer.from(line);
    const append = () => this.#append();
    if (this.#pendingLines.length === 0) this.#lastWrite = this.#lastWrite.then(append, append);
    this.#pendingLines.push(bytes);
    this.#pendingBytes += bytes.byteLength;
    return this.#lastWrite;
  }

  async #append(): Promise<void> {
    const batch = Buffer.concat(this.#pendingLines);
    this.#pendingLines = [];
    this.#pendingBytes = 0;
    while (!(await this.#appendIfFits(batch))) await this.#rotate();
  }

  async #appendIfFits(batch: Uint8Array): Promise<boolean> {
    const file = await this.#world.disk.open(this.#path, { create: true });
    try {
      const size = await file.size();
      if (size > 0 && size + batch.byteLength > this.#rotation.bytesMax) return false;
      if (batch.byteLength > 0) await file.write(size, [batch]);
      return true;
    } finally {
      await file.close();
    }
  }

  async #rotate(): Promise<void> {
    const { disk, clock } = this.#world;
    const { folder, stem, extension } = this.#pathParts;
    const { backupsMax, ageMsMax } = this.#rotation;
    const backupNameAt = (ms: number) =>
      `${stem}-${new Date(Math.max(0, ms)).toISOString().slice(0, -1).replaceAll(':', '-')}${extension}`;
    this.#rotatedAtMs = Math.max(clock.nowMs(), this.#rotatedAtMs + 1);
    await disk.rename(this.#path, `${folder}${backupNameAt(this.#rotatedAtMs)}`);
    const isBackup = (name: string) =>
      name.replace(/-\d{4}-\d\d-\d\dT[\d-]{8}\.\d{3}/, '/') === `${stem}/${extension}`;
    const backupsNewestFirst = (await disk.list(folder)).filter(isBackup).reverse();
    for (const [index, name] of backupsNewestFirst.entries()) {
      const isExpired = ageMsMax > 0 && name < backupNameAt(this.#rotatedAtMs - ageMsMax);
      if (isExpired || (backupsMax > 0 && index >= backupsMax)) await disk.remove(`${folder}${name}`);
    }
  }
}
