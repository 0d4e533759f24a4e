import {
  Agent,
  createServer,
  type IncomingMessage,
  type OutgoingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createSecureContext, type SecureContext } from 'node:tls';
import { type Address, rejectUnreadableRequests } from '@kubelab/world';
import { createProxyServer } from 'httpxy';
import type { Backend, Route } from './backends.js';
import type { Certificate } from './certificates.js';
import type { RequestReport, RequestReporter } from './request-report.adapter.js';
import { RoundRobin } from './round-robin.js';

/** The maximum number of connections per port. The server closes any further connection. */
const connectionsMax = 4_096;
/** The timeout for a backend's response headers, and for pauses in its body. */
const backendTimeoutMs = 120_000;

/**
 * The maximum size of request or response headers, in bytes. Cookies of login services exceed Node.js's 16
 * KiB.
 */
const maxHeaderSize = 64 * 1024;

/** The headers with which a client requests a protocol upgrade. */
const upgradeHeaders: ReadonlySet<string> = new Set(['connection', 'upgrade', 'http2-settings']);

export interface IngressServerOptions {
  /** The address at which both ports listen. */
  readonly host: string;
  /** For clients that name no host, and for hosts without a certificate. */
  readonly defaultCertificate: Certificate | undefined;
  /** Returns undefined if no rule matches. */
  readonly findRoute: (host: string, path: string) => Route | undefined;
  /** Selects the certificate for the client's SNI name. Returns undefined to use the default certificate. */
  readonly findCertificate: (host: string) => Certificate | undefined;
  readonly reports: RequestReporter;
  /** Called once for each certificate that OpenSSL refuses. */
  readonly onInvalidCertificate: (host: string, reason: string) => void;
}

/**
 * Serves HTTP and HTTPS, each on a free port, and passes each request or WebSocket on to one backend. If that
 * backend fails, so does the request.
 */
export class IngressServer {
  readonly #options: IngressServerOptions;
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 64 });
  readonly #proxy = createProxyServer({
    agent: this.#agent,
    xfwd: true,
    proxyTimeout: backendTimeoutMs,
    upgradeTimeout: backendTimeoutMs,
  });
  readonly #servers: readonly Server[];
  readonly #sockets = new Set<Socket>();
  readonly #tlsContexts = new WeakMap<Certificate, SecureContext | Error>();
  readonly #roundRobin = new RoundRobin();
  /** The latest response of each connection. */
  readonly #latestResponses = new WeakMap<Duplex, ServerResponse>();
  /** For each request, the listener for the status of its backend's response. */
  readonly #statusListeners = new WeakMap<object, (status: number) => void>();

  constructor(options: IngressServerOptions) {
    this.#options = options;
    // Flush the headers early, because the body of an event stream or upload may begin much later.
    this.#proxy.on('proxyReq', (backendRequest, request) => {
      if (hasBody(request)) sendHeadersSoon(backendRequest);
    });
    this.#proxy.on('proxyRes', ({ statusCode = 0 }, request, response) => {
      this.#statusListeners.get(request)?.(statusCode);
      sendHeadersSoon(response);
    });
    this.#proxy.on('proxyReqWs', (backendRequest, request) => {
      const onResponse = ({ statusCode = 0 }: IncomingMessage) =>
        this.#statusListeners.get(request)?.(statusCode);
      backendRequest.once('upgrade', onResponse).once('response', onResponse);
    });
    const httpsServer = createSecureServer({
      maxHeaderSize,
      SNICallback: (name, done) => this.#selectCertificate(name, done),
      ...options.defaultCertificate,
    });
    this.#servers = [createServer({ maxHeaderSize }), httpsServer];
    for (const server of this.#servers) this.#configureServer(server);
  }

  /** Returns the ports. */
  async listen(): Promise<{ readonly http: number; readonly https: number }> {
    const [http = 0, https = 0] = await Promise.all(
      this.#servers.map((server) => listen(server, this.#options.host)),
    );
    return { http, https };
  }

  /** Closes all connections. */
  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#agent.destroy();
  }

  #configureServer(server: Server): void {
    rejectUnreadableRequests(server);
    server.maxConnections = connectionsMax;
    server.requestTimeout = 0; // No time limit for uploads. The headers timeout still applies.
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    server.on('request', (request, response) => {
      this.#latestResponses.set(request.socket, response);
      void this.#proxyRequest(request, response);
    });
    server.on('upgrade', (request, socket, head) => {
      if (isWebSocket(request)) {
        socket.on('error', () => socket.destroy());
        void this.#proxyWebSocket(request, socket, head);
        return;
      }
      const serveAsHttp = () => serveWithoutUpgrade(server, request, { socket, head });
      // With pipelining, an earlier response on this connection may still be in progress, and must finish
      // first.
      const latestResponse = this.#latestResponses.get(socket);
      if (latestResponse === undefined || latestResponse.closed) {
        serveAsHttp();
        return;
      }
      // The socket has no error listener while it waits, and an unhandled error would crash the process.
      socket.once('error', () => socket.destroy());
      latestResponse.once('close', serveAsHttp);
    });
  }

  async #proxyRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const route = this.#routeRequest(request);
    const report = this.#options.reports.start(request, route);
    response.once('close', () => report.responseClosed(response.writableFinished));
    const backend = this.#chooseBackend(route, report);
    if ('code' in backend) {
      sendError(response, backend);
      return;
    }
    this.#statusListeners.set(request, (status) => report.backendResponded(backend, status));
    try {
      await this.#proxy.web(request, response, proxyOptionsFor(backend));
    } catch (error) {
      if (response.headersSent || response.destroyed) {
        response.destroy();
        return;
      }
      report.backendFailed(backend, error);
      report.requestRejected(badGateway.code);
      sendError(response, badGateway);
    }
  }

  async #proxyWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const route = this.#routeRequest(request);
    const report = this.#options.reports.start(request, route);
    socket.once('close', () => report.responseClosed(true));
    const target = this.#chooseBackend(route, report);
    if ('code' in target) {
      const { code, text } = target;
      socket.end(`HTTP/1.1 ${code} ${text}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`);
      return;
    }
    this.#statusListeners.set(request, (status) => report.backendResponded(target, status));
    try {
      await this.#proxy.ws(request, socket as Socket, proxyOptionsFor(target), head);
    } catch (error) {
      report.backendFailed(target, error);
      report.requestRejected(badGateway.code);
      socket.destroy();
    }
  }

  /**
   * Chooses among all backends, because a real Ingress controller does not know which of them a NetworkPolicy
   * blocks. If the request cannot be forwarded, reports that and returns the response.
   */
  #chooseBackend(route: Route | undefined, report: RequestReport): Backend | ErrorResponse {
    const backend = route && this.#roundRobin.next(route.service, route.backends);
    if (backend === undefined) {
      const errorResponse = route === undefined ? notFound : serviceUnavailable;
      report.requestRejected(errorResponse.code);
      return errorResponse;
    }
    if (route?.isDenied?.(backend) !== true) return backend;
    report.backendDenied(backend, deniedByPolicy.code);
    return deniedByPolicy;
  }

  /** Finds the route, and removes the client's X-Forwarded-* headers, which could be spoofed. */
  #routeRequest(request: IncomingMessage): Route | undefined {
    for (const name of ['for', 'host', 'port', 'proto']) delete request.headers[`x-forwarded-${name}`];
    const absoluteUrlMatch = /^https?:\/\/([^/?#]*)(.*)$/i.exec(request.url ?? '');
    if (absoluteUrlMatch !== null) {
      request.headers.host = absoluteUrlMatch[1];
      request.url =
        absoluteUrlMatch[2]?.startsWith('/') === true ? absoluteUrlMatch[2] : `/${absoluteUrlMatch[2] ?? ''}`;
    }
    const host = (request.headers.host ?? '').toLowerCase().replace(/:\d*$/, '').replace(/\.$/, '');
    const [path = '/'] = (request.url ?? '/').split('?');
    return this.#options.findRoute(host, path);
  }

  #selectCertificate(name: string, done: (error: Error | null, context?: SecureContext) => void): void {
    const certificate = this.#options.findCertificate(name.toLowerCase());
    if (certificate === undefined) {
      done(null);
      return;
    }
    let context = this.#tlsContexts.get(certificate);
    if (context === undefined) {
      context = tryCreateTlsContext(certificate);
      if (context instanceof Error) this.#options.onInvalidCertificate(name, context.message);
      this.#tlsContexts.set(certificate, context);
    }
    if (context instanceof Error) done(context);
    else done(null, context);
  }
}

/** The proxy library mutates `ssl`, even without TLS, so each request needs a new object. */
const proxyOptionsFor = ({ host, port }: Address) => ({ target: { host, port }, ssl: { maxHeaderSize } });

/**
 * Flushes the headers in the next event loop iteration, so that they share a packet with body data that has
 * already arrived.
 */
function sendHeadersSoon(message: OutgoingMessage): void {
  setImmediate(() => {
    if (!message.headersSent && !message.destroyed) message.flushHeaders();
  });
}

function isWebSocket({ method, headers }: IncomingMessage): boolean {
  return method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket';
}

/**
 * Serves an upgrade request as plain HTTP/1.1. Java and curl request an upgrade to HTTP/2 (`h2c`), which a
 * server may ignore (RFC 9110, 7.8). Node.js has already detached its parser, so the request is pushed back
 * onto the socket without the upgrade headers and parsed again.
 */
function serveWithoutUpgrade(
  server: Server,
  { method, url, httpVersion, rawHeaders }: IncomingMessage,
  { socket, head }: { readonly socket: Duplex; readonly head: Buffer },
): void {
  if (socket.destroyed) return;
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (const [index, name] of rawHeaders.entries())
    if (index % 2 === 0 && !upgradeHeaders.has(name.toLowerCase()))
      lines.push(`${name}: ${rawHeaders[index + 1]}`);
  socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]));
  server.emit('encrypted' in socket ? 'secureConnection' : 'connection', socket);
}

interface ErrorResponse {
  readonly code: number;
  readonly text: string;
  /** An explanation in the body. */
  readonly reason?: string;
}

const notFound: ErrorResponse = { code: 404, text: 'Not Found' };
const badGateway: ErrorResponse = { code: 502, text: 'Bad Gateway' };
const serviceUnavailable: ErrorResponse = { code: 503, text: 'Service Unavailable' };
const deniedByPolicy: ErrorResponse = {
  ...badGateway,
  reason: 'a NetworkPolicy forbids connections from the ingress controller to the chosen pod of this Service',
};

function sendError(response: ServerResponse, { code, text, reason }: ErrorResponse): void {
  response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8' });
  response.end(reason === undefined ? `${code} ${text}\n` : `${code} ${text}: ${reason}\n`);
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';
}

function tryCreateTlsContext(certificate: Certificate): SecureContext | Error {
  try {
    return createSecureContext({ ...certificate });
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

function listen(server: Server, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    // The error listener stays registered, so that a later accept() error does not crash the process.
    server.on('error', reject);
    server.listen(0, host, () => {
      const address = server.address();
      resolve(typeof address === 'object' ? (address?.port ?? 0) : 0);
    });
  });
}
