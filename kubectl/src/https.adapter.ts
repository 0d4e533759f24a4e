import type { RequestOptions } from 'node:https';
import type { Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { ReadStream, WriteStream } from 'node:tty';
import { channels, closeChannel, type Status } from '@kubelab/api';
import { httpsTransport, requestTimeoutMs } from '@kubelab/client/https';
import type { TlsMaterial } from '@kubelab/world';
import { recordProcessedBytes } from '@kubelab/world/garbage-collector';
import { WebSocket } from 'ws';
import { ConnectionError, type ServerConnection, type StreamRequest } from './contract.js';
import { isStatus, upgradeError } from './errors.js';

/** While more than this waits to be sent, stdin is not read. */
const sendBufferBytesMax = 256 * 1024;

export interface Server {
  /** `https://HOST:PORT` */
  readonly url: string;
  /** An empty text means none. */
  readonly tls: Pick<TlsMaterial, 'caPem' | 'certPem' | 'keyPem'>;
  /** A bearer token. */
  readonly token?: string | undefined;
  /** Verifies the server certificate against the URL's host instead of the name `kubernetes`. */
  readonly verifiesUrlHost?: true;
}

export interface Stdio {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** Connects to the cluster as kubectl does: HTTPS, and WebSocket for `exec` and `attach`. */
export function createHttpsConnection(server: Server, stdio: Stdio = process): ServerConnection {
  const { token } = server;
  const transport = httpsTransport({
    token: token === undefined ? undefined : async () => token,
    url: server.url,
    tls: tlsOptions(server),
    userAgent: 'kubectl/kubelab',
    toConnectionError: (error) => toConnectionError(server, error),
  });
  return {
    server: server.url,
    transport,
    openStream: (request) => openWebSocket(server, stdio, request),
    inputIsTerminal: stdio.stdin instanceof ReadStream,
  };
}

/** The apiservers' certificates have the name `kubernetes`, at whatever address they are reached. */
function tlsOptions({ tls, verifiesUrlHost }: Server): RequestOptions {
  return {
    ca: tls.caPem,
    cert: tls.certPem,
    key: tls.keyPem,
    servername: verifiesUrlHost ? undefined : 'kubernetes',
  };
}

function toConnectionError(server: Server, error: NodeJS.ErrnoException): ConnectionError {
  return new ConnectionError(
    error.code === 'ECONNREFUSED'
      ? `The connection to the server ${new URL(server.url).host} was refused - is the cluster running?`
      : `Unable to connect to the server: ${error.message}`,
  );
}

/** Speaks v5.channel.k8s.io: the first byte of each message is its channel. */
function openWebSocket(server: Server, stdio: Stdio, stream: StreamRequest): Promise<Status> {
  const authorization = server.token === undefined ? {} : { authorization: `Bearer ${server.token}` };
  const headers = { ...stream.headers, ...authorization };
  // Masking protects proxies that read the frames, which TLS prevents. A mask of zeros saves the work.
  const options = {
    ...tlsOptions(server),
    headers,
    handshakeTimeout: requestTimeoutMs,
    generateMask: () => undefined,
  };
  const socket = new WebSocket(`${server.url}${stream.url}`, 'v5.channel.k8s.io', options);
  stream.signal?.addEventListener('abort', () => socket.terminate(), { once: true });
  return new Promise((resolve, reject) => {
    let status: unknown;
    socket.on('open', () => socket.on('close', startForwardingInput(socket, stdio, stream)));
    socket.on('message', (message: Buffer) => {
      recordProcessedBytes(message.length);
      const payload = message.subarray(1);
      const output = message[0] === channels.stderr ? stdio.stderr : stdio.stdout;
      if (message[0] === channels.error)
        status = payload.length > 0 ? JSON.parse(payload.toString()) : status;
      else if (!output.write(payload) && !socket.isPaused) {
        socket.pause();
        output.once('drain', () => socket.resume());
      }
    });
    socket.on('unexpected-response', (_request, response) =>
      buffer(response)
        .then((body) => reject(upgradeError(response.statusCode ?? 0, body)))
        .catch(reject),
    );
    socket.on('error', (error) => reject(toConnectionError(server, error)));
    socket.on('close', () =>
      isStatus(status)
        ? resolve(status)
        : reject(new ConnectionError('error: the connection to the container was lost')),
    );
  });
}

/**
 * Forwards stdin and terminal resizes to the container. The returned function stops forwarding and restores
 * the terminal.
 */
function startForwardingInput(
  socket: WebSocket,
  stdio: Stdio,
  { stdin: hasStdin, tty }: StreamRequest,
): () => void {
  if (!hasStdin) return () => undefined;
  const { stdin, stdout } = stdio;
  const encodeFrame = (channel: number, bytes: Uint8Array) => Buffer.concat([Uint8Array.of(channel), bytes]);
  const setRawMode = (isRaw: boolean) => tty && stdin instanceof ReadStream && stdin.setRawMode(isRaw);
  const sendSize = () => {
    if (!tty || !(stdout instanceof WriteStream)) return;
    socket.send(
      encodeFrame(
        channels.resize,
        Buffer.from(JSON.stringify({ Width: stdout.columns, Height: stdout.rows })),
      ),
    );
  };
  const forwardInput = (bytes: Buffer) => {
    recordProcessedBytes(bytes.length);
    socket.send(encodeFrame(channels.stdin, bytes), (error) => {
      if (!error && socket.bufferedAmount <= sendBufferBytesMax) stdin.resume();
    });
    if (socket.bufferedAmount > sendBufferBytesMax) stdin.pause();
  };
  const sendEof = () => socket.send(Uint8Array.of(closeChannel, channels.stdin));
  setRawMode(true);
  sendSize();
  stdout.on('resize', sendSize);
  stdin.on('data', forwardInput).on('end', sendEof);
  return () => {
    stdout.off('resize', sendSize);
    stdin.off('data', forwardInput).off('end', sendEof).pause();
    setRawMode(false);
  };
}
