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
  const pendingAttempts = new Set<AbortController>();
  const cancelPending = () => {
    for (const controller of pendingAttempts) controller.abort();
  };
  options.signal?.addEventListener('abort', cancelPending, { once: true });
  const attempts = addresses.map(async (address, index) => {
    const controller = new AbortController();
    pendingAttempts.add(controller);
    if (index > 0) await timers.sleep(index * staggerMs, controller.signal);
    const connection = await network.connect({ ...options, address, signal: controller.signal });
    // Another attempt has won, or the caller has given up, so this connection is not needed.
    if (controller.signal.aborted) {
      connection.start({ message: () => {}, drain: () => {}, close: () => {} });
      connection.close(1000, 'done');
    }
    pendingAttempts.delete(controller);
    cancelPending();
    return { address, connection };
  });
  return Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
}
