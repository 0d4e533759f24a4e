import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { createServer, type Server, type Socket } from 'node:net';
import { socketText } from '@kubelab/telemetry/connections';
import type { Address, World } from '@kubelab/world';
import type { Transport } from '../forward/contract.js';
import { encodeFrame, FrameDecoder } from '../wire/frames.js';

/**
 * Returns the response to a packet, or undefined for none. Never rejects. `source` is the sender's address
 * and port.
 */
export type QueryHandler = (
  message: Buffer,
  transport: Transport,
  source?: string,
) => Buffer | undefined | Promise<Buffer | undefined>;

const connectionsMax = 256;
/** A connection without a complete query for this long is closed (RFC 7766, 6.2.3). */
const idleTimeoutMs = 10_000;
/** Queries have at most 300 bytes. A connection that announces much more is closed. */
const queryBytesMax = 4_096;
/** Limit of concurrent queries per connection. At the limit, reading pauses. */
const pendingQueriesMax = 64;
/** A client that does not read its responses loses its connection when this many bytes are queued. */
const unreadBytesMax = 256 * 1_024;

const freePortAttempts = 20;

export interface DnsListener {
  readonly address: Address;
  close(): Promise<void>;
}

/**
 * Listens on UDP and TCP at the same address. Falls back to a free port if the port is in use, for example by
 * another cluster on this machine. The result contains the actual port. Rejects if the host is not an address
 * of this machine.
 */
export async function listenForQueries(
  world: World,
  { host, port }: Address,
  handleQuery: QueryHandler,
): Promise<DnsListener> {
  const sockets = new Set<Socket>();
  const accept = (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    serveConnection(world, socket, handleQuery);
  };
  const { tcp, udp } = await bindTcpAndUdp({ host, port }, accept).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EADDRINUSE') throw error;
    return bindTcpAndUdp({ host, port: 0 }, accept);
  });
  let isClosed = false;
  udp.on('message', (message, { address, port }) => {
    if (port === 0) return; // send() would throw for port 0.
    const reply = (response: Buffer | undefined) => {
      // Ignore send errors, such as an unreachable client. They affect only this packet.
      if (response !== undefined && !isClosed) udp.send(response, port, address, () => {});
    };
    const answer = handleQuery(message, 'udp', socketText({ address, port }));
    if (answer instanceof Promise) void answer.then(reply);
    else reply(answer);
  });
  return {
    address: { host, port: udp.address().port },
    close: async () => {
      if (isClosed) return;
      isClosed = true;
      udp.close();
      const tcpClosed = new Promise((resolve) => tcp.close(resolve));
      for (const socket of sockets) socket.destroy();
      await tcpClosed;
    },
  };
}

/**
 * Binds TCP and UDP to one port. Retries for port 0: the system chooses a port that is free for TCP, but
 * another program may use it for UDP.
 */
async function bindTcpAndUdp(
  { host, port }: Address,
  accept: (socket: Socket) => void,
): Promise<{ readonly tcp: Server; readonly udp: UdpSocket }> {
  for (let attempt = 1; ; attempt += 1) {
    const tcp = await listenTcp({ host, port }, accept);
    const boundAddress = tcp.address();
    try {
      const boundPort = typeof boundAddress === 'object' && boundAddress !== null ? boundAddress.port : port;
      return { tcp, udp: await bindUdp(host, boundPort) };
    } catch (error) {
      tcp.close();
      if (port !== 0 || attempt === freePortAttempts) throw error;
    }
  }
}

function bindUdp(host: string, port: number): Promise<UdpSocket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    socket.once('error', reject);
    socket.bind(port, host, () => {
      socket.off('error', reject);
      // Send errors go to the callback of send(), and nothing else can fail.
      socket.on('error', () => {});
      resolve(socket);
    });
  });
}

function listenTcp({ host, port }: Address, accept: (socket: Socket) => void): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer(accept);
    server.maxConnections = connectionsMax;
    server.once('error', reject);
    server.listen(port, host, () => {
      server.off('error', reject);
      // Ignore accept errors, such as running out of file descriptors. They affect only that one connection.
      server.on('error', () => {});
      resolve(server);
    });
  });
}

function serveConnection(world: World, socket: Socket, handleQuery: QueryHandler): void {
  const source = socketText({ address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 });
  let pendingQueries = 0;
  let idleTimer = world.timers.setTimeout(() => socket.destroy(), idleTimeoutMs);
  const reply = (response: Buffer | undefined) => {
    pendingQueries -= 1;
    if (pendingQueries < pendingQueriesMax && socket.isPaused()) socket.resume();
    if (response === undefined || socket.destroyed) return;
    socket.write(encodeFrame(response));
    if (socket.writableLength > unreadBytesMax) socket.destroy();
  };
  const decoder = new FrameDecoder((message) => {
    if (socket.destroyed) return;
    idleTimer.cancel();
    idleTimer = world.timers.setTimeout(() => socket.destroy(), idleTimeoutMs);
    pendingQueries += 1;
    if (pendingQueries >= pendingQueriesMax) socket.pause();
    const response = handleQuery(message, 'tcp', source);
    if (response instanceof Promise) void response.then(reply);
    else reply(response);
  });
  socket.on('error', () => socket.destroy());
  socket.once('close', () => idleTimer.cancel());
  socket.on('data', (data) => {
    decoder.add(data);
    if (decoder.nextMessageBytes > queryBytesMax) socket.destroy();
  });
}
