import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { DiskFile } from '@kubelab/world';
import { recordProcessedBytes } from '@kubelab/world/garbage-collector';

const batchSizeBytes = 1024 * 1024;
/**
 * The file is synced after this many bytes. A single fsync at the end would be slow, and would delay etcd's
 * fsyncs on the same disk.
 */
const flushEveryBytes = 16 * 1024 * 1024;

export const createHashFor = (digest: string): Hash =>
  createHash(digest.startsWith('sha512:') ? 'sha512' : 'sha256');

/**
 * Writes an image blob to a file, and computes the blob's digest and CRC-32 while the writes are in progress.
 */
export class BlobWriter {
  writtenBytes = 0;
  checksum = 0;
  readonly #file: DiskFile;
  readonly #algorithm: string;
  readonly #isDurable: boolean;
  #hash: Hash;
  #flushedBytes = 0;
  #pendingFlush: Promise<void> = Promise.resolve();

  constructor(file: DiskFile, { algorithm, isDurable }: { algorithm: string; isDurable: boolean }) {
    this.#file = file;
    this.#algorithm = algorithm;
    this.#isDurable = isDurable;
    this.#hash = createHash(algorithm);
  }

  get digest(): string {
    return `${this.#algorithm}:${this.#hash.copy().digest('hex')}`;
  }

  /** Keeps the first `bytes` of the file, and continues after them. */
  async resumeAt(bytes: number): Promise<void> {
    if ((await this.#file.size()) > bytes) await this.#file.truncate(bytes);
    this.#hash = createHash(this.#algorithm);
    this.checksum = 0;
    this.writtenBytes = 0;
    while (this.writtenBytes < bytes) {
      const piece = await this.#file.read(this.writtenBytes, batchSizeBytes);
      if (piece.length === 0) break;
      this.#addToDigest(piece);
    }
  }

  /** Appends the chunks. If the iteration throws, the chunks received so far are still written. */
  async append(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const batch: Uint8Array[] = [];
    let pendingBytes = 0;
    try {
      for await (const chunk of chunks) {
        // zlib resets the checksum if it gets an empty buffer.
        if (chunk.length > 0) batch.push(chunk);
        pendingBytes += chunk.length;
        if (pendingBytes < batchSizeBytes) continue;
        pendingBytes = 0;
        await this.#write(batch.splice(0));
      }
    } finally {
      if (batch.length > 0) await this.#write(batch);
    }
  }

  async flush(): Promise<void> {
    await this.#pendingFlush;
    if (this.#isDurable) await this.#file.sync();
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#pendingFlush]);
    await this.#file.close();
  }

  async #write(batch: readonly Uint8Array[]): Promise<void> {
    const pendingWrite = this.#file.write(this.writtenBytes, batch);
    for (const chunk of batch) this.#addToDigest(chunk);
    await pendingWrite;
    if (this.writtenBytes - this.#flushedBytes < flushEveryBytes) return;
    this.#flushedBytes = this.writtenBytes;
    await this.#pendingFlush;
    this.#pendingFlush = this.flush();
    this.#pendingFlush.catch(() => undefined); // The next flush reports the error.
  }

  #addToDigest(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    this.checksum = crc32(chunk, this.checksum);
    this.writtenBytes += chunk.length;
    recordProcessedBytes(chunk.length);
  }
}
