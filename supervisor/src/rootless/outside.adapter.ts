import type { ChildProcess } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import type { HostSocket } from './channel.adapter.js';
import type { MessageToInside, MessageToOutside, PublishedAddress } from './contract.js';

/**
 * The inner process, which runs a rootless cluster inside its namespaces. The parent process on the host uses
 * this handle.
 */
export interface InnerProcess {
  readonly pid: number;
  /** Resolves when all inner processes have exited, with true after a graceful shutdown. */
  readonly exited: Promise<boolean>;
  /** Resolves when the supervisor runs inside. */
  readonly started: Promise<void>;
  shutdown(): void;
  kill(): void;
}

/**
 * Listens at `addresses` and hands the sockets to the inner process as soon as it has started. Then it does
 * the same for each address that the inner process asks for.
 */
export function publishPortsFor(child: ChildProcess, addresses: readonly PublishedAddress[]): InnerProcess {
  const send = (message: MessageToInside, socket?: HostSocket) =>
    new Promise<void>((resolve) => {
      // An error means that the inner process has exited, which `exited` reports.
      if (child.connected) child.send(message, socket, () => resolve());
      else resolve();
    });
  const publish = async (address: PublishedAddress) => {
    const socketOrErrorCode = await (address.protocol === 'UDP' ? bindUdp(address) : listenTcp(address));
    if (typeof socketOrErrorCode === 'string')
      return send({ type: 'refused', address, code: socketOrErrorCode });
    await send({ type: 'port', address }, socketOrErrorCode);
    // The inner process has its own copy of the socket. Connections must not be accepted here.
    socketOrErrorCode.close();
  };
  const exited = new Promise<boolean>((resolve) => void child.once('exit', (code) => resolve(code === 0)));
  const started = new Promise<void>((resolve) => {
    child.on('message', (message) => {
      const request = message as MessageToOutside;
      if (request.type === 'publish') void publish(request.address);
      else void Promise.all(addresses.map(publish)).then(() => resolve());
    });
  });
  return {
    pid: child.pid ?? 0,
    exited,
    started,
    shutdown: () => void send({ type: 'shutdown' }),
    kill: () => void child.kill('SIGKILL'),
  };
}

/** Opens a listening TCP socket. Returns the error code if the address cannot be used. */
function listenTcp({ host, port }: PublishedAddress): Promise<HostSocket | string> {
  return new Promise((resolve) => {
    // Drops clients that connect before the inner process has taken over the socket.
    const server = createServer((client) => client.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port }, () => resolve(server));
  });
}

/**
 * Binds a UDP socket, or returns the error code. Datagrams that arrive before the inner process has the
 * socket are lost.
 */
function bindUdp({ host, port }: PublishedAddress): Promise<HostSocket | string> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.close();
      resolve(error.code ?? error.message);
    });
    socket.bind({ address: host, port, exclusive: true }, () => resolve(socket));
  });
}
