import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import type { PortProblem, TryPort } from './load-balancers.js';

const problemsByErrorCode: Readonly<Record<string, PortProblem>> = {
  EADDRINUSE: 'inUse',
  EACCES: 'notAllowed',
  EADDRNOTAVAIL: 'noSuchAddress',
};

/**
 * Checks whether a port is available by binding it and closing the socket. Resolves with the PortProblem if
 * it is not, and rejects on unexpected errors.
 */
export const tryPort: TryPort = (address, port, protocol) =>
  new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException) => {
      const problem = problemsByErrorCode[error.code ?? ''];
      if (problem === undefined) reject(error);
      else resolve(problem);
    };
    const reportAvailable = () => resolve(undefined);
    if (protocol === 'UDP') {
      const socket = createSocket('udp4');
      socket.once('error', (error) => {
        socket.close();
        onError(error);
      });
      socket.bind(port, address, () => socket.close(reportAvailable));
      return;
    }
    const server = createServer((client) => client.destroy());
    server.once('error', onError);
    server.listen(port, address, () => server.close(reportAvailable));
  });

const responseTimeoutMs = 10_000;

/**
 * Returns a port check for a cluster that runs in a network namespace. Load balancers listen outside that
 * namespace, so the check is delegated to `kubelab up` over a Unix socket.
 */
export function createRemotePortCheck(socketPath: string): TryPort {
  return async (address, port, protocol) => {
    const path = `/try-port/${protocol}/${address}:${port}`;
    const request = get({ socketPath, path, agent: false, signal: AbortSignal.timeout(responseTimeoutMs) });
    const [response]: IncomingMessage[] = await once(request, 'response');
    const body = response === undefined ? '' : await text(response);
    if (response?.statusCode !== 200) throw new Error(`${socketPath} cannot try port ${port}: ${body}`);
    return Object.values(problemsByErrorCode).find((problem) => problem === body);
  };
}
