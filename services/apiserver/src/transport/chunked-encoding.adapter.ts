// HTTP/1.1 chunked transfer encoding for watch responses, done by hand so that all watchers can share one
// encoded chunk.

import type { ServerResponse } from 'node:http';

const encodedChunks = new WeakMap<Uint8Array, Uint8Array>();
const lineEnd = '\r\n';

/**
 * Turns off Node.js' chunk framing, so that the caller can frame chunks with encodeChunk(). Each chunk is
 * then a single buffer instead of four pieces, and all watchers of an event share it. Call this after the
 * headers were sent.
 */
export function useManualChunking(response: ServerResponse): void {
  response.chunkedEncoding = false;
}

/** Frames a chunk of a chunked body (RFC 9112, section 7.1). */
export function encodeChunk(bytes: Uint8Array): Uint8Array {
  const cached = encodedChunks.get(bytes);
  if (cached !== undefined) return cached;
  const sizeLine = Buffer.from(`${bytes.byteLength.toString(16)}${lineEnd}`);
  const chunk = Buffer.concat([sizeLine, bytes, Buffer.from(lineEnd)]);
  encodedChunks.set(bytes, chunk);
  return chunk;
}

/** The end of a chunked body. */
export const lastChunk = Buffer.from(`0${lineEnd}${lineEnd}`);
