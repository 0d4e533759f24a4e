import type { World } from '@kubelab/world';
import type { Release } from '../flow/priority-level.js';
import type { StreamChunk, Upgrade } from '../request/contract.js';

/**
 * Keeps the flow control seats of a request until its long response has been read, or the client has
 * disconnected, but at most for `timeoutMs`: clients that read slowly must not starve other requests.
 */
export function holdSeatsUntilRead(
  { timers }: Pick<World, 'timers'>,
  body: AsyncIterable<StreamChunk>,
  { release, signal, timeoutMs }: { release: Release; signal: AbortSignal; timeoutMs: number },
): AsyncIterable<StreamChunk> {
  const timer = timers.setTimeout(() => releaseSeats(), timeoutMs);
  const releaseSeats = () => {
    timer.cancel();
    signal.removeEventListener('abort', releaseSeats);
    release();
  };
  // Also release on abort, because a client that disconnects before the response starts never reads the body.
  if (signal.aborted) releaseSeats();
  else signal.addEventListener('abort', releaseSeats, { once: true });
  return holdWhileReading(body, () => releaseSeats);
}

/** Calls `acquire` when reading of the stream begins, and the function that it returned when reading ends. */
export async function* holdWhileReading(
  body: AsyncIterable<StreamChunk>,
  acquire: () => Release,
): AsyncGenerator<StreamChunk> {
  const release = acquire();
  try {
    yield* body;
  } finally {
    release();
  }
}

export function releaseOnClose(upgrade: Upgrade, release: Release): Upgrade {
  const close = () => {
    release();
    upgrade.close();
  };
  return { ...upgrade, close };
}
