import { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { type ClientOptions, type ServerOptions, WebSocket, WebSocketServer } from 'ws';
import { truncateCloseReason } from '../header-value.js';
import { codeOf, messageOf } from '../helpers.js';
import {
  type Connection,
  type ConnectionHandlers,
  type ConnectOptions,
  type HttpGetResponse,
  type Identity,
  type Listener,
  type ListenOptions,
  type Network,
  NetworkError,
  type NetworkErrorCode,
  type TlsMaterial,
} from '../world.js';
import { serveHttpSafely } from './http-guard.adapter.js';
import { subjectOf } from './identity.adapter.js';

const subprotocol = 'kubelab.wire.v1';
/**
 * Messages of several parts up to this size are copied into one frame, which is
 * cheaper than sending several frames.
 */
const joinBytesMax = 16 * 1024;
/** Time limit for the TLS handshake and the WebSocket upgrade of a new connection. */
const handshakeTimeoutMs = 10_000;

interface Credentials {
  readonly certPem: string;
  readonly context: SecureContext;
  readonly expiresAtMs: number;
}

/** Certificates and keys are parsed once for all connections, since parsing costs as much as a handshake. */
const parsedCredentials = new WeakMap<TlsMaterial, Credentials>();

function credentialsOf(tls: TlsMaterial): Credentials {
  const cachedCredentials = parsedCredentials.get(tls);
  if (cachedCredentials?.certPem === tls.certPem) return cachedCredentials;
  const context = createSecureContext({
    ca: tls.caPem,
    cert: tls.certPem,
    key: tls.keyPem,
    minVersion: 'TLSv1.3',
    // The default may begin with P-384, which doubles the cost of a handshake.
    ecdhCurve: 'X25519:P-256:P-384',
  });
  const { certPem } = tls;
  const credentials = { certPem, context, expiresAtMs: Date.parse(new X509Certificate(certPem).validTo) };
  parsedCredentials.set(tls, credentials);
  return credentials;
}

/** A server that was verified. */
interface VerifiedServer {
  readonly identity: Identity;
  /** The earlier of the expiry times of the client's and the server's certificate. */
  readonly expiresAtMs: number;
}

/**
 * The latest TLS session for each address, by credentials. A further connection resumes it (RFC 8446, 2.2),
 * which saves both sides the exchange of certificates, half of a handshake's cost. Such a connection has no
 * certificate of the server, so the server's identity is kept with the session.
 */
const sessionCaches = new WeakMap<TlsMaterial, Map<string, VerifiedServer & { readonly session: Buffer }>>();
const sessionsMax = 256;

function sessionCacheOf(tls: TlsMaterial): Map<string, VerifiedServer & { readonly session: Buffer }> {
  const sessionCache =
    sessionCaches.get(tls) ?? new Map<string, VerifiedServer & { readonly session: Buffer }>();
  if (sessionCache.size > sessionsMax) sessionCache.clear();
  sessionCaches.set(tls, sessionCache);
  return sessionCache;
}

/** Reads the server's certificate only once, because a second read returns nothing (seen with Node.js 20). */
function readVerifiedServer(socket: TLSSocket, tls: TlsMaterial): VerifiedServer {
  const certificate = socket.getPeerX509Certificate();
  const expiryTimes = [Date.parse(certificate?.validTo ?? ''), credentialsOf(tls).expiresAtMs];
  return { identity: subjectOf(certificate), expiresAtMs: Math.min(...expiryTimes) };
}

const networkErrorCodes: Readonly<Record<string, NetworkErrorCode>> = {
  ECONNREFUSED: 'refused',
  // The server accepted the connection and reset it during the handshake, as a busy server does.
  ECONNRESET: 'unreachable',
  ETIMEDOUT: 'timeout',
  EHOSTUNREACH: 'unreachable',
  ENETUNREACH: 'unreachable',
  ENOTFOUND: 'unreachable',
  EAI_AGAIN: 'unreachable',
  EADDRINUSE: 'addressInUse',
  EADDRNOTAVAIL: 'addressNotAvailable',
};

/**
 * The message uses the wording of Go's TLS library, so that users can search for the same error as in
 * Kubernetes.
 */
const expiredText = 'tls: failed to verify certificate: x509: certificate has expired or is not yet valid';

function toNetworkError(error: unknown, action: string): NetworkError {
  const code = codeOf(error);
  const text = messageOf(error);
  const message = ['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'].includes(code) ? expiredText : text;
  return new NetworkError(
    networkErrorCodes[code] ?? (/ERR_TLS|CERT|SSL|certificate/i.test(code + message) ? 'tls' : 'unreachable'),
    `${action}: ${message}`,
    {
      cause: error,
    },
  );
}

/** A Connection over a WebSocket. */
class RealConnection implements Connection {
  readonly peer: Identity;
  readonly remote: string;
  readonly #ws: WebSocket;
  readonly #socket: Socket;
  #isCorked = false;
  #handlers: ConnectionHandlers | undefined;

  constructor(ws: WebSocket, socket: TLSSocket, peer: Identity) {
    this.#ws = ws;
    this.#socket = socket;
    this.peer = peer;
    this.remote = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? '?'}`;
    ws.binaryType = 'nodebuffer';
    socket.setNoDelay(true);
  }

  get bufferedBytes(): number {
    return this.#ws.bufferedAmount;
  }

  start(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    this.#ws.on('message', (data: Buffer, isBinary) => {
      if (isBinary) handlers.message(unpooledBytes(data));
      else this.close(1003, 'only binary messages are supported');
    });
    this.#socket.on('drain', () => handlers.drain());
    // ws emits a close event after every error, so the handlers learn of it there.
    this.#ws.on('error', () => undefined);
    this.#ws.on('close', (code, reason) => handlers.close(code, reason.toString()));
  }

  send(parts: readonly Uint8Array[]): void {
    if (this.#ws.readyState !== WebSocket.OPEN) return;
    this.#cork();
    const size = parts.reduce((sum, part) => sum + part.byteLength, 0);
    if (parts.length === 1 || size <= joinBytesMax) {
      this.#ws.send(parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts));
      return;
    }
    for (const [index, part] of parts.entries())
      this.#ws.send(part, { binary: true, fin: index === parts.length - 1 });
  }

  close(code: number, reason: string): void {
    if (this.#handlers === undefined) this.#ws.on('error', () => undefined);
    this.#ws.close(code, truncateCloseReason(reason));
    // ws waits 30 s for the peer's reply to the close handshake; one second is enough here.
    const terminateTimer = setTimeout(() => this.#ws.terminate(), 1_000);
    terminateTimer.unref();
    this.#ws.once('close', () => clearTimeout(terminateTimer));
  }

  /** Sends all messages of one event-loop turn in a single write. */
  #cork(): void {
    if (this.#isCorked) return;
    this.#isCorked = true;
    this.#socket.cork();
    process.nextTick(() => {
      this.#isCorked = false;
      this.#socket.uncork();
    });
  }
}

/**
 * ws may return a slice of a large pooled buffer, and keeping the slice would keep all of that
 * memory. Small slices are copied.
 */
function unpooledBytes(data: Buffer): Uint8Array {
  if (data.byteLength < data.buffer.byteLength / 2) return Uint8Array.prototype.slice.call(data);
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
}

async function listen(options: ListenOptions): Promise<Listener> {
  const { host, port } = options.address;
  const readCredentials = () =>
    ({
      ca: options.tls.caPem,
      cert: options.tls.certPem,
      key: options.tls.keyPem,
      minVersion: 'TLSv1.3',
    }) as const;
  let credentials = readCredentials();
  const httpsServer = createServer({
    ...credentials,
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: handshakeTimeoutMs,
  });
  httpsServer.prependListener('connection', () => {
    if (credentials.cert === options.tls.certPem) return;
    credentials = readCredentials();
    httpsServer.setSecureContext(credentials);
  });
  const server = createWebSocketServer(options, { server: httpsServer });
  serveHttpSafely(httpsServer, {
    request: (request, response) => {
      const respond = ({ status, contentType, text }: HttpGetResponse) => {
        response.writeHead(status, { 'content-type': contentType });
        response.end(text);
      };
      return serveHttpGet(options, request).then(
        (page) => respond(page ?? { status: 426, contentType: 'text/plain', text: wrongPortText }),
        (error: unknown) => respond({ status: 500, contentType: 'text/plain', text: `${String(error)}\n` }),
      );
    },
    onError: () => undefined, // The client got 400; a listener has no log of its own.
  });
  await new Promise<void>((resolve, reject) => {
    httpsServer.once('error', (error) => reject(toNetworkError(error, `cannot listen on ${host}:${port}`)));
    httpsServer.listen({ host, port, backlog: 511 }, resolve);
  });
  const boundAddress = httpsServer.address();
  return {
    address: { host, port: isAddressInfo(boundAddress) ? boundAddress.port : port },
    close: () =>
      new Promise((resolve) => {
        for (const client of server.clients) client.terminate();
        server.close();
        httpsServer.close(() => resolve());
        httpsServer.closeAllConnections();
      }),
  };
}

function createWebSocketServer(
  options: ListenOptions,
  source: Pick<ServerOptions, 'server' | 'noServer'>,
): WebSocketServer {
  const server = new WebSocketServer({
    ...source,
    perMessageDeflate: false,
    maxPayload: options.messageBytesMax,
    skipUTF8Validation: true,
    clientTracking: true,
    handleProtocols: (offeredProtocols) => (offeredProtocols.has(subprotocol) ? subprotocol : false),
  });
  server.on('connection', (ws, request) => {
    try {
      const socket = asTls(request.socket);
      options.accept(new RealConnection(ws, socket, subjectOf(socket.getPeerX509Certificate())));
    } catch {
      ws.terminate(); // An error while accepting a peer ends only that peer's connection.
    }
  });
  server.on('error', () => undefined); // The https server reports the same errors.
  return server;
}

/** Accepts the connections of `Network.connect` on the port of another HTTPS server. */
export class SharedPort {
  #server: WebSocketServer | undefined;

  readonly listen: Network['listen'] = async (options) => {
    const server = createWebSocketServer(options, { noServer: true });
    this.#server = server;
    const close = async () => {
      this.#server = undefined;
      for (const client of server.clients) client.terminate();
    };
    return { address: options.address, close };
  };

  /** Returns false if the request is for another protocol, or if its client has no valid certificate. */
  takeUpgrade(request: IncomingMessage, head: Buffer): boolean {
    const { socket, headers } = request;
    const server = this.#server;
    if (server === undefined || headers['sec-websocket-protocol'] !== subprotocol) return false;
    // Node.js reports a resumed TLS session as authorized even if it began without a certificate.
    if (!isTls(socket) || !socket.authorized || socket.getPeerCertificate().subject === undefined)
      return false;
    server.handleUpgrade(request, socket, head, (ws) => server.emit('connection', ws, request));
    return true;
  }
}

const wrongPortText = `this port speaks WebSocket (${subprotocol}) to kubelab's components; kubectl needs the API port from the kubeconfig\n`;

async function serveHttpGet(
  options: ListenOptions,
  request: IncomingMessage,
): Promise<HttpGetResponse | undefined> {
  if (request.method !== 'GET') return undefined;
  const [path = ''] = (request.url ?? '').split('?', 1);
  return options.serveHttpGet?.(path, subjectOf(asTls(request.socket).getPeerX509Certificate()));
}

function isAddressInfo(value: AddressInfo | string | null): value is AddressInfo {
  return typeof value === 'object' && value !== null;
}

function asTls(socket: Socket): TLSSocket {
  if (!isTls(socket)) throw new Error('a listener of wire connections accepted a socket without TLS');
  return socket;
}

function isTls(socket: Socket): socket is TLSSocket {
  return 'getPeerCertificate' in socket;
}

/**
 * Opens the TCP connection before setting up TLS and HTTP, which makes a refused attempt much cheaper.
 * Components redial each other many times while a cluster starts.
 */
async function connect(options: ConnectOptions): Promise<Connection> {
  return upgradeToWebSocket(options, await openSocket(options));
}

function abortedError({ address: { host, port } }: ConnectOptions): NetworkError {
  return new NetworkError('aborted', `connecting to ${host}:${port} was canceled`);
}

function openSocket(options: ConnectOptions): Promise<Socket> {
  const { address, signal, timeoutMs } = options;
  const { host, port } = address;
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(abortedError(options));
    const socket = connectTcp({ host, port, noDelay: true, timeout: timeoutMs });
    const fail = (error: NetworkError) => {
      signal?.removeEventListener('abort', abort);
      socket.destroy();
      reject(error);
    };
    const abort = () => fail(abortedError(options));
    const onTimeout = () => fail(new NetworkError('timeout', `cannot connect to ${host}:${port}: timed out`));
    signal?.addEventListener('abort', abort, { once: true });
    socket.once('timeout', onTimeout);
    socket.on('error', (error) => fail(toNetworkError(error, `cannot connect to ${host}:${port}`)));
    socket.once('connect', () => {
      signal?.removeEventListener('abort', abort);
      socket.off('timeout', onTimeout).setTimeout(0);
      resolve(socket);
    });
  });
}

function upgradeToWebSocket(options: ConnectOptions, tcpSocket: Socket): Promise<Connection> {
  const { host, port } = options.address;
  return new Promise((resolve, reject) => {
    if (options.signal?.aborted) {
      tcpSocket.destroy();
      return reject(abortedError(options));
    }
    const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    const sessionCache = sessionCacheOf(options.tls);
    const cachedSession = sessionCache.get(authority);
    const resumableSession =
      cachedSession !== undefined && Date.now() < cachedSession.expiresAtMs ? cachedSession : undefined;
    let session: Buffer | undefined;
    const settings: ClientOptions = {
      createConnection: () => {
        const tlsSocket = connectTls({
          socket: tcpSocket,
          secureContext: credentialsOf(options.tls).context,
          session: resumableSession?.session,
          host,
          servername: options.serverName ?? (isIP(host) === 0 ? host : ''),
        });
        // The server offers sessions right after the handshake, before the WebSocket opens.
        tlsSocket.on('session', (offeredSession: Buffer) => {
          session = offeredSession;
        });
        // Node.js sets the request's timeout only on sockets that it opens itself. ws clears it once
        // connected.
        return tlsSocket.setTimeout(options.timeoutMs);
      },
      perMessageDeflate: false,
      maxPayload: options.messageBytesMax,
      handshakeTimeout: options.timeoutMs,
      skipUTF8Validation: true,
      // Masking protects proxies from scripts in browsers (RFC 6455, 10.3), which do not connect here. A mask
      // of zeros leaves the bytes unchanged and saves the work.
      generateMask: () => undefined,
    };
    const ws = new WebSocket(`wss://${authority}/`, subprotocol, settings);
    const abort = () => {
      ws.terminate();
      reject(abortedError(options));
    };
    options.signal?.addEventListener('abort', abort, { once: true });
    const removeAbortListener = () => options.signal?.removeEventListener('abort', abort);
    let socket: Socket | undefined;
    ws.once('upgrade', (response) => {
      socket = response.socket;
    });
    ws.once('error', (error) => {
      removeAbortListener();
      // Closes the TCP socket explicitly: if the credentials were unreadable, no TLS socket owns it.
      tcpSocket.destroy();
      sessionCache.delete(authority);
      const isTimeout = /timed out/i.test(error.message);
      const failure = toNetworkError(error, `cannot connect to ${host}:${port}`);
      reject(isTimeout ? new NetworkError('timeout', failure.message, { cause: error }) : failure);
    });
    ws.once('open', () => {
      removeAbortListener();
      if (socket === undefined)
        return reject(new NetworkError('unreachable', `${host}:${port} did not upgrade`));
      const tlsSocket = asTls(socket);
      const server =
        resumableSession !== undefined && tlsSocket.isSessionReused()
          ? resumableSession
          : readVerifiedServer(tlsSocket, options.tls);
      if (session !== undefined) sessionCache.set(authority, { ...server, session });
      return resolve(new RealConnection(ws, tlsSocket, server.identity));
    });
  });
}

/** The World's Network on real sockets: WebSocket connections over mutual TLS. */
export const realNetwork: Network = { listen, connect };
