/*
 * Passes Docker's record to history-0. Every `./kubelab` command writes it to files in a folder that the
 * containers share, so nothing is lost while history-0 is down. A complete file ends with `end;`.
 * services/history/src/incidents/docker-events.ts describes the entries.
 */

import { withQueryTimeout } from '@kubelab/wire';
import { DiskError, type World } from '@kubelab/world';

/** Half of history-0's limit. Docker's 256 events fit into one batch. */
const batchBytesMax = 64 * 2 ** 10;
const ownRecordTimeoutMs = 3_000;
const pollMs = 5;
/** After this many failures, a batch is skipped, so that it cannot hold back the later ones. */
const attemptsMax = 3;
const fileNamePattern = /^[\w-]+\.(containers|events)$/;
const endPattern = /(^|\n)end;\s*$/;

type SpoolWorld = Pick<World, 'clock' | 'timers' | 'disk'>;

export class DockerSpool {
  readonly #world: SpoolWorld;
  readonly #folder: string;
  readonly #send: (output: string) => Promise<boolean>;
  /** How often history-0 has failed to accept the current batch of each file. */
  readonly #failureCounts = new Map<string, number>();
  /** For each file, how much was sent, and where the next batch begins. */
  readonly #positions = new Map<string, { readonly sentBytes: number; readonly nextBytes: number }>();

  /** `send` returns whether history-0 has accepted the batch. */
  constructor(world: SpoolWorld, folder: string, send: (output: string) => Promise<boolean>) {
    this.#world = world;
    this.#folder = folder;
    this.#send = send;
  }

  /**
   * Waits until Docker has responded to the wrapper of this command, which then renames the file that it has
   * created. Reading the file earlier could leave its empty content in Docker Desktop's cache.
   */
  async waitFor(name: string): Promise<void> {
    const isPending = async () => (await this.#list()).includes(`${name}.events.part`);
    await withQueryTimeout(
      this.#world,
      async (signal) => {
        while (!signal.aborted && (await isPending())) await this.#world.timers.sleep(pollMs);
      },
      ownRecordTimeoutMs,
    );
  }

  /** Sends what is new, and removes the complete files. Several commands may do this at the same time. */
  async forward(): Promise<void> {
    const names = (await this.#list()).filter((name) => fileNamePattern.test(name));
    for (const name of this.#positions.keys()) if (!names.includes(name)) this.#positions.delete(name);
    for (const name of names) while (await this.#forwardBatch(name));
  }

  async #list(): Promise<readonly string[]> {
    return (await ignoringDiskErrors(() => this.#world.disk.list(this.#folder))) ?? [];
  }

  /** Returns whether the file has more to send. */
  async #forwardBatch(name: string): Promise<boolean> {
    const { sentBytes = 0, nextBytes = 0 } = this.#positions.get(name) ?? {};
    const text = (await this.#read(name, nextBytes)) ?? '';
    const batch = text.slice(0, text.lastIndexOf(';') + 1);
    const isNew = nextBytes + batch.length > sentBytes && /\w /.test(batch);
    if (isNew && !(await this.#send(batch))) {
      const failureCount = (this.#failureCounts.get(name) ?? 0) + 1;
      this.#failureCounts.set(name, failureCount);
      if (failureCount < attemptsMax) return false;
    }
    this.#failureCounts.delete(name);
    // Consecutive batches share an event, which shows history-0 that none is missing between them.
    const overlapIndex = batch.lastIndexOf('event ');
    const advance =
      overlapIndex < 0 && text.length === batchBytesMax ? batch.length : Math.max(0, overlapIndex);
    this.#positions.set(name, { sentBytes: nextBytes + batch.length, nextBytes: nextBytes + advance });
    if (endPattern.test(text))
      await ignoringDiskErrors(() => this.#world.disk.remove(`${this.#folder}/${name}`));
    return text.length === batchBytesMax && advance > 0;
  }

  /** Returns one character for each byte, or undefined if the file is gone. */
  #read(name: string, position: number): Promise<string | undefined> {
    const { disk } = this.#world;
    const path = `${this.#folder}/${name}`;
    return ignoringDiskErrors(async () => {
      if ((await disk.fileSize(path)) === undefined) return undefined;
      const file = await disk.open(path);
      const bytes = await file.read(position, batchBytesMax).finally(() => file.close());
      return Buffer.from(bytes).toString('latin1');
    });
  }
}

/** An unreadable file is a gap in the record, which the reports mention. */
async function ignoringDiskErrors<T>(work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}
