import { connect } from 'node:net';
import { codeOf } from '@kubelab/world/helpers';
import { RuntimeError, type TcpStreams } from '../cri.js';

const connectTimeoutMs = 10_000;

/** Connects to a pod's port for port forwarding. Supports half-closed connections. */
export async function connectTcp(host: string, port: number): Promise<TcpStreams> {
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true });
  await new Promise<void>((resolve, reject) => {
    const fail = (reason: string) =>
      reject(new RuntimeError(`failed to connect to ${host}:${port}: ${reason}`));
    socket.setTimeout(connectTimeoutMs, () => {
      socket.destroy();
      fail('i/o timeout');
    });
    socket.once('error', (error) =>
      fail(codeOf(error) === 'ECONNREFUSED' ? 'connection refused' : error.message),
    );
    socket.once('connect', resolve);
  });
  socket.setTimeout(0);
  socket.on('error', () => undefined); // The reader of `data` receives the error.
  const readData = async function* (): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of socket.iterator({ destroyOnReturn: false })) yield chunk;
    } catch (error) {
      throw new RuntimeError(`connection to ${host}:${port} was interrupted: ${String(error)}`);
    }
  };
  return {
    data: readData(),
    write: (bytes) =>
      new Promise((resolve) => {
        if (socket.destroyed || socket.writableEnded) resolve();
        else socket.write(bytes, () => resolve());
      }),
    end: () => void socket.end(),
    close: () => void socket.destroy(),
  };
}
