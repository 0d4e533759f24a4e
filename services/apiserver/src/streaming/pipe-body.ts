import type { Writable } from 'node:stream';

/** Writes a body to an outgoing request, with backpressure. An error of either side ends the request. */
export async function pipeBody(body: AsyncIterable<Uint8Array>, request: Writable): Promise<void> {
  try {
    for await (const chunk of body) {
      if (request.destroyed) return;
      if (!request.write(chunk)) await waitForDrain(request);
    }
    request.end();
  } catch (error) {
    request.destroy(error instanceof Error ? error : new Error(String(error)));
  }
}

/** Removes both listeners after each wait, because this function runs thousands of times for a large body. */
function waitForDrain(request: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      request.off('drain', done).off('close', done);
      resolve();
    };
    request.on('drain', done).on('close', done);
  });
}
