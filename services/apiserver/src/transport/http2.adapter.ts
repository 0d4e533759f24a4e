import {
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Server } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { discardBody } from '../request/body-streams.js';
import type { ApiReply } from '../request/contract.js';
import { decodeUtf8Header, hopByHopHeaders, type ReceivedHeaders } from '../request/headers.js';
import type { RequestBatcher } from '../request/request-batcher.js';
import { handleRequest } from './call.adapter.js';
import {
  encodeReply,
  type HttpsOptions,
  keepAliveMs,
  splitTarget,
  writeStreamedBody,
} from './exchange.adapter.js';
import type { OpenStreams } from './open-streams.js';

/** Parallel requests of a connection, like --http2-max-streams-per-connection of a kube-apiserver. */
const streamsMax = 1_000;
/**
 * Maximum number of headers in a request, the same as for HTTP/1.1. Proxies that impersonate a user send one
 * header for each group.
 */
const headersMax = 2_000;
/** Connections without a request are closed after this time, like idle ones of HTTP/1.1. */
const idleTimeoutMs = 60_000;
/**
 * Memory limit of a connection. It includes responses that the client has not read yet, so it is far above
 * Node.js' default of 10 MB.
 */
const sessionMegabytesMax = 1_000;
/** Time for which a client may continue sending an unread body after it has received the response. */
const unreadBodyTimeoutMs = 30_000;

export interface Http2Server {
  /** Tells clients to send further requests elsewhere (GOAWAY). Connections close after their responses. */
  readonly drain: () => void;
  readonly close: () => void;
}

/**
 * Serves the connections of `server` whose clients chose HTTP/2 in the TLS handshake, as kubectl and other Go
 * programs do. They send all their requests and watches on one connection. Upgrades (exec, port-forward) use
 * HTTP/1.1.
 */
export function serveHttp2(
  server: Server,
  options: HttpsOptions,
  {
    headerBytesMax,
    streams,
    batcher,
  }: Pick<Http2Request, 'streams' | 'batcher'> & { readonly headerBytesMax: number },
): Http2Server {
  const settings = { maxConcurrentStreams: streamsMax, maxHeaderListSize: headerBytesMax };
  const limits = { maxSessionMemory: sessionMegabytesMax, maxHeaderListPairs: headersMax };
  const http2 = createServer({ settings, ...limits });
  const sessions = new Set<ServerHttp2Session>();
  http2.on('session', (session) => {
    let activeRequestCount = 0;
    sessions.add(session);
    session.on('close', () => sessions.delete(session));
    session.on('stream', (stream) => {
      activeRequestCount += 1;
      stream.on('close', () => {
        activeRequestCount -= 1;
      });
    });
    session.setTimeout(idleTimeoutMs, () => activeRequestCount === 0 && session.close());
  });
  http2.on('sessionError', (error) => options.log.debug({ error }, 'an HTTP/2 connection broke'));
  http2.on('stream', (stream, headers, flags, rawHeaders: readonly string[] = []) => {
    stream.on('error', () => stream.destroy());
    const hasBody = (flags & constants.NGHTTP2_FLAG_END_STREAM) === 0;
    serve(options, stream, { headers, rawHeaders, hasBody, streams, batcher }).catch((error: unknown) => {
      options.log.warn({ error }, 'could not send the response to a request');
      // Unlike close(), which ends the body first, destroy() signals to the client that the body is
      // incomplete.
      stream.destroy(new Error('the response is incomplete'));
    });
  });
  const http1Listeners = server.listeners('secureConnection');
  server.removeAllListeners('secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    if (socket.alpnProtocol !== 'h2') {
      for (const serve of http1Listeners) serve.call(server, socket);
      return;
    }
    socket.setKeepAlive(true, keepAliveMs);
    http2.emit('connection', socket);
  });
  return {
    drain: () => {
      for (const session of sessions) session.close();
    },
    close: () => {
      for (const session of sessions) session.destroy();
    },
  };
}

interface Http2Request {
  readonly headers: IncomingHttpHeaders;
  /** Alternating names and values. */
  readonly rawHeaders: readonly string[];
  readonly hasBody: boolean;
  readonly streams: OpenStreams;
  readonly batcher: RequestBatcher;
}

/** Serves a request: authenticates the user, calls the handler and sends the response. */
async function serve(options: HttpsOptions, stream: ServerHttp2Stream, request: Http2Request): Promise<void> {
  const abortController = new AbortController();
  let hasResponse = false;
  stream.on('close', () => hasResponse || abortController.abort());
  // Some clients wait for `100 Continue` before they send the body.
  if (request.headers.expect?.toLowerCase() === '100-continue') stream.additionalHeaders({ ':status': 100 });
  const { ':method': method = 'GET', ':path': url = '/' } = request.headers;
  const target = splitTarget(url);
  const socket = stream.session?.socket;
  if (socket === undefined) return; // The client has disconnected.
  const response = await handleRequest(options, request.batcher, {
    method,
    target,
    socket,
    headers: request.headers,
    handlerHeaders: sanitizeHeaders(request),
    body: request.hasBody ? stream : undefined,
    signal: abortController.signal,
    upgrade: undefined,
  });
  // The client gets INTERNAL_ERROR. Unlike REFUSED_STREAM, it leaves open whether the request was applied.
  if (response.isDroppedByFault === true)
    return void stream.destroy(new Error('an injected fault dropped the response'));
  const onEnd = request.streams.add(abortController, response, target.query);
  await sendReply(options, stream, request, response).finally(onEnd);
  hasResponse = true;
}

/** Removes the client's token and the pseudo-headers. Each Impersonate-* header is kept separately. */
function sanitizeHeaders({ headers, rawHeaders }: Http2Request): ReceivedHeaders {
  const { authorization: _secret, ':authority': host, ...otherHeaders } = headers;
  const safeHeaders: Record<string, string | readonly string[] | undefined> =
    host === undefined ? {} : { host };
  for (const [name, value] of Object.entries(otherHeaders)) {
    if (name.startsWith(':')) continue;
    const isValue = (_: string, index: number) => index % 2 === 1 && rawHeaders[index - 1] === name;
    safeHeaders[name] = name.startsWith('impersonate-')
      ? rawHeaders.filter(isValue).map(decodeUtf8Header)
      : value;
  }
  return safeHeaders;
}

/**
 * Node.js refuses to repeat some headers, such as X-Content-Type-Options, but a proxied server may send them
 * repeatedly. Joined values mean the same, except those of Set-Cookie (RFC 9110, 5.3).
 */
function joinHeaderValues(name: string, value: string | string[] | number): string | string[] | number {
  return Array.isArray(value) && name !== 'set-cookie' ? value.join(', ') : value;
}

async function sendReply(
  options: HttpsOptions,
  stream: ServerHttp2Stream,
  { headers: { ':method': method, 'accept-encoding': encodings } }: Http2Request,
  reply: ApiReply,
): Promise<void> {
  const { headers, body } = await encodeReply(reply, encodings);
  if (stream.destroyed) return discardBody(body);
  const endToEndHeaders = Object.entries(headers)
    .filter(([name]) => !hopByHopHeaders.has(name))
    .map(([name, value]) => [name, joinHeaderValues(name, value)]);
  const isEmpty = method === 'HEAD' || (body instanceof Uint8Array && body.byteLength === 0);
  // Nothing may be written after an empty response, not even an empty body: Node.js would reset the stream,
  // and Go's clients treat a reset after the headers as a failure.
  stream.respond({ ':status': reply.code, ...Object.fromEntries(endToEndHeaders) }, { endStream: isEmpty });
  if (isEmpty) void discardBody(body);
  else {
    if (body instanceof Uint8Array) stream.end(body);
    else {
      await writeStreamedBody(options, stream, { ...reply, body });
      stream.end();
    }
  }
  // Drain the request body. Otherwise, a client that has not sent its whole body keeps the stream open.
  stream.resume();
  if (stream.readableEnded || stream.destroyed) return;
  const timer = options.world.timers.setTimeout(() => stream.close(), unreadBodyTimeoutMs);
  stream.on('close', () => timer.cancel());
}
