import { createHash } from 'node:crypto';

export const hashBytes = 32;
const pieceBytesMax = 1 << 20;

/**
 * Yields a database in pieces that fit into a message, and then its SHA-256, as a saved snapshot has it. The
 * pieces are copies: a stream keeps them until they are sent, but the database's writer reuses its buffers.
 */
export async function* withHash(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) {
    hash.update(chunk);
    for (let at = 0; at < chunk.byteLength; at += pieceBytesMax)
      yield Buffer.from(chunk.subarray(at, at + pieceBytesMax));
  }
  yield hash.digest();
}

/** Passes on the chunks of a saved snapshot. Throws after the last one if the hash at the end is wrong. */
export async function* checkingHash(
  chunks: AsyncIterable<Uint8Array>,
  makeError: () => Error,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let tail = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const unhashed = Buffer.concat([tail, chunk]);
    hash.update(unhashed.subarray(0, -hashBytes));
    tail = unhashed.subarray(-hashBytes);
    yield chunk;
  }
  if (!hash.digest().equals(tail)) throw makeError();
}
