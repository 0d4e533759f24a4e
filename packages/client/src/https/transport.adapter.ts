import type { IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { ApiRequest, ApiTransport } from '../transport.js';

export interface HttpsServer {
  /** `https://HOST:PORT`, with an optional path prefix. */
  readonly url: string;
  readonly tls: Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'servername' | 'agent' | 'rejectUnauthorized'>;
  readonly userAgent: string;
  /** Returns the bearer token. It is called for each request, because tokens in files are renewed. */
  readonly token?: (() => Promise<string>) | undefined;
  /**
   * Returns the error for a connection that failed. With `wasSent`, the server may have received the request.
   */
  readonly toConnectionError: (error: NodeJS.ErrnoException, wasSent: boolean) => Error;
}

/**
 * The timeout exceeds the apiserver's limit of one minute, so that the apiserver's timeout response arrives
 * first.
 */
export const requestTimeoutMs = 70_000;
/** As in client-go. */
const handshakeTimeoutMs = 10_000;
/**
 * The idle time before TCP keep-alive probes start, as in client-go. A watch whose server has vanished ends
 * when the TCP keep-alive probes fail.
 */
const keepAliveMs = 30_000;

/**
 * Creates an ApiTransport that sends HTTPS requests, as kubectl does. It never retries. If a connection
 * fails, the request rejects with the error that `server` creates for it.
 */
export function httpsTransport(server: HttpsServer): ApiTransport {
  const toConnectionError = (error: unknown) =>
    error instanceof Error ? server.toConnectionError(error, true) : error;
  return {
    request: async (apiRequest) => {
      const controller = new AbortController();
      const abort = () => controller.abort();
      const timer = setTimeout(abort, apiRequest.deadlineMs ?? requestTimeoutMs);
      apiRequest.signal?.addEventListener('abort', abort);
      if (apiRequest.signal?.aborted === true) abort();
      try {
        const response = await send(server, { ...apiRequest, signal: controller.signal });
        const body = await buffer(response).catch((error: unknown) =>
          Promise.reject(toConnectionError(error)),
        );
        return { ...statusAndHeadersOf(response), body };
      } finally {
        clearTimeout(timer);
        apiRequest.signal?.removeEventListener('abort', abort);
      }
    },
    stream: async (apiRequest) => {
      const response = await send(server, apiRequest);
      response.socket.setKeepAlive(true, keepAliveMs);
      const readChunks = async function* () {
        try {
          for await (const bytes of response) yield { bytes, trace: undefined };
        } catch (error) {
          throw toConnectionError(error);
        }
      };
      return {
        ...statusAndHeadersOf(response),
        [Symbol.asyncIterator]: readChunks,
        cancel: () => response.destroy(),
      };
    },
    // Idle connections belong to the global agent of Node.js, and do not keep the process alive.
    close: () => Promise.resolve(),
  };
}

async function send(
  server: HttpsServer,
  { method, path, query = {}, body, signal, ...apiRequest }: ApiRequest,
) {
  const url = new URL(`${server.url}${path}`);
  for (const [name, value] of Object.entries(query))
    for (const text of [value ?? []].flat()) url.searchParams.append(name, text);
  const token = await server.token?.();
  const headers = {
    'user-agent': server.userAgent,
    'content-type': 'application/json',
    'content-length': body?.byteLength ?? 0,
    accept: 'application/json, */*',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...(apiRequest.trace === undefined ? {} : { traceparent: apiRequest.trace }),
    ...apiRequest.headers,
  };
  return new Promise<IncomingMessage>((resolve, reject) => {
    let wasSent = false;
    const httpRequest = request(url, { ...server.tls, method, headers, signal }, resolve);
    httpRequest.on('socket', (socket) => {
      wasSent = !socket.connecting;
      if (wasSent) return;
      const timer = setTimeout(
        () => httpRequest.destroy(new Error('TLS handshake timeout')),
        handshakeTimeoutMs,
      );
      socket.once('close', () => clearTimeout(timer));
      socket.once('secureConnect', () => {
        clearTimeout(timer);
        wasSent = true;
      });
    });
    httpRequest.on('error', (error) => reject(server.toConnectionError(error, wasSent))).end(body);
  });
}

function statusAndHeadersOf({ statusCode = 0, headers }: IncomingMessage) {
  const headerEntries = Object.entries(headers).map(([name, value]): [string, string] => [
    name,
    String(value),
  ]);
  return { code: statusCode, headers: Object.fromEntries(headerEntries) };
}
