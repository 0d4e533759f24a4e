import type { ClientRequest } from 'node:http';
import type { Writable } from 'node:stream';

/** Writes a body to an outgoing request, with backpressure. An error of either side ends the request. */
export async function pipeBody(
  body: AsyncIterable<Uint8Array>,
  request: Writable | ClientRequest,
): Promise<void> {
  try {
    for await (const chunk of body) {
      if (request.destroyed) return;
      if ('setHeader' in request) ensureFraming(request);
      await write(request, chunk);
    }
    request.end();
  } catch (error) {
    request.destroy(error instanceof Error ? error : new Error(String(error)));
  }
}

/**
 * For methods such as DELETE, Node.js sends a body of unknown length without framing. The server would ignore
 * it, and then read it as the next request.
 */
function ensureFraming(request: ClientRequest): void {
  if (!request.headersSent && !request.hasHeader('content-length'))
    request.setHeader('transfer-encoding', 'chunked');
}

/**
 * Resolves when the request accepts more data. Waits for the write's callback, because Node.js 24 emits no
 * 'drain' for data that was written before the request had a socket, if that socket has a larger buffer.
 */
function write(request: Writable, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      request.off('close', done);
      resolve();
    };
    request.on('close', done);
    if (request.write(chunk, done)) done();
  });
}
