import type { DiskFile, World } from '@kubelab/world';
import { entryBytesMax, findTailOffset, type LogEntry, parseEntries } from './entry.js';
import { listParts } from './parts.js';

const chunkBytes = 4 * entryBytesMax;

/** Reads a container's log in order, across its rotated files, which are called parts. */
export class LogReader {
  readonly #world: Pick<World, 'disk'>;
  readonly #logPath: string;
  #part = -1;
  #file: DiskFile | undefined;
  #offset = 0;
  /** Whether the latest read reached the end of its file. */
  isAtEndOfPart = false;

  constructor(world: Pick<World, 'disk'>, logPath: string) {
    this.#world = world;
    this.#logPath = logPath;
  }

  /** Returns the next entries, or an empty list if there are none yet. */
  async next(): Promise<LogEntry[]> {
    for (;;) {
      const entries = await this.#readEntries();
      if (entries.length > 0) return entries;
      const nextPart = (await listParts(this.#world, this.#logPath)).find((part) => part > this.#part);
      if (nextPart === undefined) return [];
      // Read the current file once more: it may have grown just before the log was rotated.
      const lateEntries = await this.#readEntries();
      if (lateEntries.length > 0) return lateEntries;
      await this.#openPart(nextPart, 0);
    }
  }

  /** Moves to the beginning of the last `count` lines. */
  async seekTail(count: number): Promise<void> {
    const parts = await listParts(this.#world, this.#logPath);
    let remainingLines = count;
    for (const part of [...parts].reverse()) {
      await this.#openPart(part, 0);
      const size = (await this.#file?.size()) ?? 0;
      const data = (await this.#file?.read(0, size)) ?? new Uint8Array();
      // Cut the data after its last newline (byte 10).
      const completeEntries = data.subarray(0, data.lastIndexOf(10) + 1);
      const tail = findTailOffset(completeEntries, remainingLines, part === parts.at(-1));
      this.#offset = tail.offset;
      if (tail.remainingLines === undefined) return;
      remainingLines = tail.remainingLines;
    }
  }

  /** Closes the file. Reading can continue from the same position. */
  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }

  async #readEntries(): Promise<LogEntry[]> {
    if (this.#part < 0) return [];
    this.#file ??= await this.#world.disk.open(`${this.#logPath}/${this.#part}`);
    const data = await this.#file.read(this.#offset, chunkBytes);
    const { entries, bytes } = parseEntries(data);
    this.#offset += bytes;
    this.isAtEndOfPart = data.length < chunkBytes;
    return entries;
  }

  async #openPart(part: number, offset: number): Promise<void> {
    await this.close();
    this.#file = await this.#world.disk.open(`${this.#logPath}/${part}`);
    this.#part = part;
    this.#offset = offset;
  }
}

/** Returns the end of a container's log as text, with at most `linesMax` lines. */
export async function readLogTail(
  world: Pick<World, 'disk'>,
  logPath: string,
  linesMax: number,
): Promise<string> {
  const reader = new LogReader(world, logPath);
  const decoder = new TextDecoder();
  let text = '';
  try {
    await reader.seekTail(linesMax);
    for (let entries = await reader.next(); entries.length > 0; entries = await reader.next())
      for (const { content } of entries) text += decoder.decode(content, { stream: true });
  } finally {
    await reader.close();
  }
  return text;
}
