import { connect } from 'node:net';
import type { Address } from '@kubelab/world';

/**
 * A timeout counts as listening, because a local connection hangs only if the listener's accept queue is
 * full.
 */
const connectTimeoutMs = 5_000;

/**
 * Returns whether a local port is in use, by connecting to it. Probing with bind() could take the port away
 * from a component that is starting.
 */
export function isListening(address: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...address, timeout: connectTimeoutMs });
    const resolveWith = (isInUse: boolean) => () => {
      socket.destroy();
      resolve(isInUse);
    };
    socket
      .once('connect', resolveWith(true))
      .once('timeout', resolveWith(true))
      .on('error', resolveWith(false));
  });
}
