import { pipeline, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import type { StreamChunk } from '../request/contract.js';

/** Compresses a streamed body piece by piece, so that the whole body is never in memory. */
export async function* gzipStream(
  body: AsyncIterable<StreamChunk>,
  level: number,
): AsyncGenerator<StreamChunk> {
  const compressor = createGzip({ level });
  // The callback can ignore errors, because the loop below throws them.
  pipeline(Readable.from(bytesOf(body)), compressor, () => {});
  for await (const bytes of compressor) yield { bytes, trace: undefined };
}

async function* bytesOf(body: AsyncIterable<StreamChunk>): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of body) yield bytes;
}
