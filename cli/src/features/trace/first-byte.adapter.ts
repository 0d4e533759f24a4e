import { connect } from 'node:net';
import type { Address } from '@kubelab/world';

/** Sends an HTTP request and reports whether any byte is returned in time. */
export function receivesFirstByte({ host, port }: Address, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: timeoutMs });
    const finish = (hasData: boolean) => {
      socket.destroy();
      resolve(hasData);
    };
    socket.once('connect', () =>
      socket.write(`GET / HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`),
    );
    socket.once('data', () => finish(true));
    for (const event of ['error', 'timeout', 'end']) socket.once(event, () => finish(false));
  });
}
