import { createSocket } from 'node:dgram';
import { connect, type Socket } from 'node:net';
import type { Address, World } from '@kubelab/world';
import { encodeFrame, FrameDecoder } from '../wire/frames.js';
import type { Query } from '../wire/query.js';
import { writeQuery } from '../wire/response.js';
import { readUpstreamResponse, type UpstreamResponse } from '../wire/upstream-response.js';
import type { Transport, UpstreamClient } from './contract.js';

/** Clients' resolvers wait 5 s for a response, so two servers can be queried before they give up. */
const timeoutMs = 2_000;
const connectHeaderBytesMax = 4_096;

export interface UpstreamClientOptions {
  /**
   * The Unix socket of an HTTP CONNECT proxy that can reach outside networks. All queries are tunnelled
   * through it, and reach the server by UDP or TCP as requested. Undefined: connect directly.
   */
  readonly egressSocket?: string | undefined;
}

/**
 * Queries upstream servers over the network. Each query has a random id and source port, to defend against
 * spoofed responses.
 */
export class NetworkUpstreamClient implements UpstreamClient {
  readonly #world: World;
  readonly #egressSocket: string | undefined;

  constructor(world: World, { egressSocket }: UpstreamClientOptions) {
    this.#world = world;
    this.#egressSocket = egressSocket;
  }

  query(server: Address, query: Query, transport: Transport): Promise<UpstreamResponse> {
    const id = this.#world.random.int(65_536);
    return transport === 'udp' && this.#egressSocket === undefined
      ? this.#queryUdp(server, query, id)
      : this.#queryStream(server, query, { id, transport });
  }

  #queryUdp(server: Address, query: Query, id: number): Promise<UpstreamResponse> {
    return new Promise((resolve, reject) => {
      const socket = createSocket(server.host.includes(':') ? 'udp6' : 'udp4');
      const finish = (settle: () => void) => {
        timer.cancel();
        socket.close();
        settle();
      };
      const timer = this.#startTimeout(server, (error) => finish(() => reject(error)));
      socket.once('error', (error) => finish(() => reject(error)));
      socket.on('message', (message) => {
        const response = readUpstreamResponse(message, id, query);
        if (response !== undefined) finish(() => resolve(response));
      });
      // A connected socket only receives packets of this server. connect() gets no callback, so that its
      // failure is emitted as 'error'.
      socket.once('connect', () => socket.send(writeQuery(id, query)));
      socket.connect(server.port, server.host);
    });
  }

  /**
   * Sends a query over TCP or the egress socket. On the egress socket, UDP queries also use the length prefix
   * of DNS over TCP.
   */
  #queryStream(
    server: Address,
    query: Query,
    { id, transport }: { readonly id: number; readonly transport: Transport },
  ): Promise<UpstreamResponse> {
    return new Promise((resolve, reject) => {
      const socket = this.#egressSocket === undefined ? connect(server) : connect(this.#egressSocket);
      const finish = (settle: () => void) => {
        timer.cancel();
        socket.destroy();
        settle();
      };
      const fail = (error: Error) => finish(() => reject(error));
      const timer = this.#startTimeout(server, fail);
      socket.once('error', fail);
      socket.once('close', () => fail(new Error(`${server.host} closed the connection without a response`)));
      const decoder = new FrameDecoder((message) => {
        const response = readUpstreamResponse(message, id, query);
        if (response !== undefined) finish(() => resolve(response));
        else if (transport === 'tcp')
          fail(new Error(`${server.host} sent a response that does not match the query`));
      });
      const sendQuery = () => void socket.write(encodeFrame(writeQuery(id, query)));
      socket.once('connect', () => {
        if (this.#egressSocket === undefined) {
          socket.on('data', (data) => decoder.add(data));
          sendQuery();
        } else
          openTunnel(
            socket,
            { server, transport },
            { onReady: sendQuery, onData: (data) => decoder.add(data), onError: fail },
          );
      });
    });
  }

  #startTimeout(server: Address, fail: (error: Error) => void) {
    const error = () => new Error(`${server.host} did not answer within ${timeoutMs / 1000} s`);
    return this.#world.timers.setTimeout(() => fail(error()), timeoutMs);
  }
}

interface TunnelHandlers {
  onReady(): void;
  onData(data: Buffer): void;
  onError(error: Error): void;
}

/**
 * Sends an HTTP CONNECT request for `server` (RFC 9110, 9.3.6), and passes on everything after the response
 * headers.
 */
function openTunnel(
  socket: Socket,
  { server, transport }: { readonly server: Address; readonly transport: Transport },
  handlers: TunnelHandlers,
): void {
  const hostText = server.host.includes(':') ? `[${server.host}]` : server.host;
  let head: Buffer = Buffer.alloc(0);
  const readHeaders = (data: Buffer) => {
    head = Buffer.concat([head, data]);
    const headersEnd = head.indexOf('\r\n\r\n');
    if (headersEnd < 0) {
      if (head.length > connectHeaderBytesMax)
        handlers.onError(new Error('the egress socket does not speak HTTP'));
      return;
    }
    const [statusLine = ''] = head.toString('latin1', 0, headersEnd).split('\r\n');
    if (!/^HTTP\/1\.[01] 2\d\d/.test(statusLine)) {
      handlers.onError(new Error(`the egress socket refused ${hostText}: ${statusLine}`));
      return;
    }
    socket.off('data', readHeaders);
    socket.on('data', handlers.onData);
    handlers.onReady();
    if (head.length > headersEnd + 4) handlers.onData(head.subarray(headersEnd + 4));
  };
  socket.on('data', readHeaders);
  const protocol = transport === 'udp' ? 'Kubelab-Protocol: UDP\r\n' : '';
  socket.write(
    `CONNECT ${hostText}:${server.port} HTTP/1.1\r\nHost: ${hostText}:${server.port}\r\n${protocol}\r\n`,
  );
}
