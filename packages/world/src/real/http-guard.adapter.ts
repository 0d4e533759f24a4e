import {
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { Duplex } from 'node:stream';
import { codeOf, propertiesOf } from '../helpers.js';

/**
 * Handlers of one HTTP server. An error in a handler affects only the client that caused it, which gets 400.
 */
export interface HttpHandlers {
  readonly request: (request: IncomingMessage, response: ServerResponse) => void | Promise<void>;
  /** Absent if another listener, such as ws, handles upgrades. */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => void | Promise<void>;
  /** Receives each error, for logging. */
  readonly onError: (error: unknown) => void;
}

/**
 * Connects a server with its handlers. Every HTTP server of kubelab uses this function, because an error
 * thrown in an event listener terminates the process: one malformed request (such as `GET //`, or a name that
 * is invalid in a header) would crash a component.
 */
export function serveHttpSafely(server: Server, { request, upgrade, onError }: HttpHandlers): void {
  server.on('request', (incomingRequest, response) => {
    runGuarded(
      () => request(incomingRequest, response),
      (error) => {
        onError(error);
        refuseRequest(response);
      },
    );
  });
  rejectUnreadableRequests(server);
  // A failed accept (no free file descriptor, for example) affects only that connection.
  server.on('error', onError);
  if (upgrade === undefined) return;
  server.on('upgrade', (incomingRequest: IncomingMessage, socket: Duplex, head: Buffer) => {
    // An upgraded socket no longer belongs to the server, so nobody else would listen to its errors.
    socket.on('error', () => socket.destroy());
    const writtenBefore = bytesWritten(socket);
    runGuarded(
      () => upgrade(incomingRequest, socket, head),
      (error) => {
        onError(error);
        if (bytesWritten(socket) === writtenBefore) refuseUpgrade(socket, 400);
        else socket.destroy();
      },
    );
  });
}

/**
 * Server options that close a connection whose request headers take longer than `headersTimeout` ms. By
 * default, Node.js looks for such connections only every 30 s.
 */
export function headersDeadline(headersTimeout: number): ServerOptions {
  return { headersTimeout, connectionsCheckingInterval: headersTimeout / 10 };
}

/** Time in which a client may send the rest of a request that is too long. */
const drainTimeoutMs = 5_000;
const statusByErrorCode: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/**
 * Responds to requests that cannot be parsed with the same statuses as Node.js. After a URL or headers that
 * are too long, it also reads the rest: closing a socket with unread data resets the connection, and the
 * client loses the response.
 */
export function rejectUnreadableRequests(server: Server): void {
  const drainingSockets = new WeakSet<Duplex>();
  server.on('clientError', (error, socket) => {
    // The parser repeats its error for each further chunk of the request. Only the first gets a response.
    if (drainingSockets.has(socket)) return;
    const status = statusByErrorCode[codeOf(error)] ?? 400;
    const response = propertiesOf(socket)._httpMessage as ServerResponse | null | undefined;
    const canRespond = socket.writable && response?.headersSent !== true;
    if (canRespond) socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
    if (!canRespond || status !== 431) {
      socket.destroy();
      return;
    }
    drainingSockets.add(socket);
    socket.end();
    const timer = setTimeout(() => socket.destroy(), drainTimeoutMs).unref();
    socket.on('close', () => clearTimeout(timer));
  });
}

/** Runs `work` and passes its error or rejection to `onError`. */
function runGuarded(work: () => void | Promise<void>, onError: (error: unknown) => void): void {
  try {
    Promise.resolve(work()).catch(onError);
  } catch (error) {
    onError(error);
  }
}

function refuseRequest(response: ServerResponse): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  for (const name of response.getHeaderNames()) response.removeHeader(name);
  response.writeHead(400, { 'content-type': 'text/plain; charset=utf-8', connection: 'close' });
  response.end('this request could not be processed\n');
}

/** Refuses a request to upgrade, and closes the connection. */
export function refuseUpgrade(socket: Duplex, code: number): void {
  socket.end(`HTTP/1.1 ${code} Refused\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`);
}

function bytesWritten(socket: Duplex): unknown {
  return propertiesOf(socket).bytesWritten;
}

/**
 * Parses the URL of a request. The path stays as sent: `//name/x` is a path here, while URL resolution would
 * take `name` for a host. Throws a TypeError if it is not a URL.
 */
export function parseRequestUrl({ url = '/' }: Pick<IncomingMessage, 'url'>): URL {
  return url.startsWith('/') ? new URL(`http://server${url}`) : new URL(url);
}
