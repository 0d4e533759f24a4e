import { DiskError, type World } from '@kubelab/world';
import type { BlobWriter } from './blob-writer.js';
import { attemptsMax, type Descriptor, RegistryError } from './contract.js';
import { isBrokenConnection } from './failure.js';

const retryDelayMs = 500;

/** Reads a blob from byte `offset` on; `start` is where the response really begins. */
export type OpenBlob = (
  offset: number,
) => Promise<{ readonly start: number; readonly chunks: AsyncIterable<Uint8Array>; close(): void }>;

export interface Download {
  readonly descriptor: Descriptor;
  readonly open: OpenBlob;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Downloads the bytes of a blob that `writer` does not have yet, and resumes if the connection breaks.
 * Rejects with RegistryError if the content does not match the digest.
 */
export async function download({ timers }: World, writer: BlobWriter, source: Download): Promise<void> {
  const { descriptor, signal } = source;
  for (let attempt = 1; writer.writtenBytes < descriptor.size; attempt += 1) {
    const bytesBefore = writer.writtenBytes;
    try {
      await appendResponse(writer, source);
    } catch (error) {
      if (signal?.aborted === true) throw signal.reason;
      // A connection that made progress resets the count of attempts.
      if (writer.writtenBytes > bytesBefore) attempt = 0;
      if (error instanceof DiskError || !isBrokenConnection(error) || attempt >= attemptsMax) throw error;
      await timers.sleep(retryDelayMs, signal);
    }
  }
  if (writer.digest !== descriptor.digest)
    throw new RegistryError(
      'invalid',
      `blob ${descriptor.digest} is damaged: the registry sent data that does not match the digest`,
    );
}

async function appendResponse(writer: BlobWriter, { descriptor, open, signal }: Download): Promise<void> {
  const { digest, size } = descriptor;
  const { start, chunks, close } = await open(writer.writtenBytes);
  async function* sizeCheckedChunks(): AsyncGenerator<Uint8Array> {
    let receivedBytes = start;
    for await (const chunk of chunks) {
      signal?.throwIfAborted();
      receivedBytes += chunk.length;
      if (receivedBytes > size)
        throw new RegistryError('invalid', `blob ${digest} is longer than ${size} bytes`);
      yield chunk;
    }
  }
  try {
    if (start > writer.writtenBytes)
      throw new RegistryError(
        'invalid',
        'the registry resumed the download after the requested offset, so part of the blob is missing; pull the image again',
      );
    if (start < writer.writtenBytes) await writer.resumeAt(start);
    await writer.append(sizeCheckedChunks());
    if (writer.writtenBytes < size)
      throw Object.assign(new Error('the response ended early'), { code: 'ECONNRESET' });
  } finally {
    close();
  }
}
