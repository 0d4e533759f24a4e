// A model of the power-loss contract. It keeps whole versions of a file, and undoes nothing.

import { createHash } from 'node:crypto';

/** Returns a function that gives reproducible integers from 0 to `limit - 1`. */
export function seededIntegers(seed: number): (limit: number) => number {
  let count = 0;
  return (limit) => createHash('md5').update(`${seed} ${count++}`).digest().readUInt32LE() % limit;
}

export const resized = (content: Buffer, size: number): Buffer => Buffer.concat([content], size);

export function overwritten(content: Buffer, offset: number, bytes: Uint8Array): Buffer {
  const result = resized(content, Math.max(content.length, offset + bytes.length));
  result.set(bytes, offset);
  return result;
}

export class ModelFile {
  current: Buffer = Buffer.alloc(0);
  durable: Buffer = Buffer.alloc(0);
  /** The file's content after each change that is not durable. */
  #versions: { content: Buffer; readonly atMs: number; readonly writtenBytes: number }[] = [];

  get unsyncedBytes(): number {
    return this.#versions.reduce((sum, { writtenBytes }) => sum + writtenBytes, 0);
  }

  write(offset: number, bytes: Uint8Array, atMs = 0): void {
    this.current = overwritten(this.current, offset, bytes);
    this.#versions.push({ content: this.current, atMs, writtenBytes: bytes.length });
  }

  resize(size: number, atMs = 0): void {
    if (size > this.current.length) this.write(size, Buffer.alloc(0), atMs);
    this.current = this.current.subarray(0, size);
    this.durable = this.durable.subarray(0, size);
    for (const version of this.#versions) version.content = version.content.subarray(0, size);
  }

  sync(untilMs = Number.POSITIVE_INFINITY): void {
    this.durable = this.#versions.filter(({ atMs }) => atMs <= untilMs).at(-1)?.content ?? this.durable;
    this.#versions = this.#versions.filter(({ atMs }) => atMs > untilMs);
  }
}
