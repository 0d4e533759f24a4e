import { createHash } from 'node:crypto';

/** The length of the SHA-256 hash at the end of an etcd snapshot file. */
export const hashBytes = 32;
const chunkBytesMax = 1 << 20;

/**
 * Yields a snapshot file: the database in chunks that fit into an RPC message, followed by its SHA-256 hash.
 * The chunks are copied, because streams queue them while the database writer reuses its buffers.
 */
export async function* appendHash(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) {
    hash.update(chunk);
    for (let offset = 0; offset < chunk.byteLength; offset += chunkBytesMax)
      yield Buffer.from(chunk.subarray(offset, offset + chunkBytesMax));
  }
  yield hash.digest();
}

/** Passes on the chunks of a saved snapshot. Throws after the last one if the hash at the end is wrong. */
export async function* verifyTrailingHash(
  chunks: AsyncIterable<Uint8Array>,
  makeError: () => Error,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let tail = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const unhashedBytes = Buffer.concat([tail, chunk]);
    hash.update(unhashedBytes.subarray(0, -hashBytes));
    tail = unhashedBytes.subarray(-hashBytes);
    yield chunk;
  }
  if (!hash.digest().equals(tail)) throw makeError();
}
