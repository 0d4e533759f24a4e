import type { Address, Connection, ConnectOptions, World } from '@kubelab/world';

/** The delay between the starts of consecutive connection attempts. */
const staggerMs = 100;

/**
 * Connects to the first address that responds, with overlapping attempts as in RFC 8305. If all fail, it
 * rejects with the first address's error.
 */
export async function raceConnections(
  { network, timers }: Pick<World, 'network' | 'timers'>,
  addresses: readonly Address[],
  options: Omit<ConnectOptions, 'address'>,
): Promise<{ readonly address: Address; readonly connection: Connection }> {
  const pending = new Set<AbortController>();
  const cancelPending = () => {
    for (const attempt of pending) attempt.abort();
  };
  options.signal?.addEventListener('abort', cancelPending, { once: true });
  const attempts = addresses.map(async (address, index) => {
    const attempt = new AbortController();
    pending.add(attempt);
    if (index > 0) await timers.sleep(index * staggerMs, attempt.signal);
    const connection = await network.connect({ ...options, address, signal: attempt.signal });
    // Another attempt has won, or the caller has given up, so this connection is not needed.
    if (attempt.signal.aborted) {
      connection.start({ message: () => {}, drain: () => {}, close: () => {} });
      connection.close(1000, 'done');
    }
    pending.delete(attempt);
    cancelPending();
    return { address, connection };
  });
  return Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
}
