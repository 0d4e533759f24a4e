import { type IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import {
  type Address,
  headersDeadline,
  listen,
  SharedPort,
  serveHttpSafely,
  type Timer,
  timingsOf,
  type World,
} from '@kubelab/world';
import { discardBody } from '../request/body-streams.js';
import type { ApiReply } from '../request/contract.js';
import { decodeUtf8Header, type ReceivedHeaders } from '../request/headers.js';
import { RequestBatcher } from '../request/request-batcher.js';
import { serveUpgrade, type UpgradeRequest, upgradeProtocol } from '../streaming/upgrade.adapter.js';
import { offeredProtocols } from '../streaming/websocket.adapter.js';
import { isWebSocketStream, streamOverWebSocket } from '../streaming/websocket-messages.adapter.js';
import { handleRequest } from './call.adapter.js';
import { encodeChunk, lastChunk, useManualChunking } from './chunked-encoding.adapter.js';
import { abortOnDisconnect } from './disconnects.adapter.js';
import {
  encodeReply,
  type HttpsOptions,
  keepAliveMs,
  splitTarget,
  writeStreamedBody,
} from './exchange.adapter.js';
import { serveHttp2 } from './http2.adapter.js';
import type { HttpsClients } from './https-clients.js';
import { OpenStreams } from './open-streams.js';
import { WaitingRequests } from './waiting-requests.adapter.js';

const headersTimeoutMs = 10_000;
/**
 * Maximum size of the request line and headers, like in Go's server: `kubectl exec`
 * sends its whole command in the URL.
 */
const headerBytesMax = 2 ** 20;
const connectionsMax = 5_000;

/**
 * Serves HTTPS for kubectl and other Kubernetes clients. Clients authenticate with a certificate or a bearer
 * token. Without credentials they are anonymous, and with invalid ones they get 401. The handler gets the
 * user, but never the credentials.
 *
 * kubectl and other Go programs choose HTTP/2: http2.adapter.ts serves their requests, except upgrades.
 */
export async function serveHttps(
  serveOptions: HttpsOptions,
): Promise<{ address: Address; clients?: HttpsClients; close(): Promise<void> }> {
  const waitingRequests = new WaitingRequests();
  const options = { ...serveOptions, handler: waitingRequests.track(serveOptions.handler) };
  const { tls, address } = options;
  const server = createHttpsServer(tls);
  const wirePort = new SharedPort();
  let releaseCount = 0;
  const streams = new OpenStreams();
  const batcher = new RequestBatcher(options.world.timers);
  const http2 = serveHttp2(server, options, { headerBytesMax, streams, batcher });
  // The server no longer tracks connections after their upgrade, so they are closed separately.
  const upgradedSockets = new Set<Duplex>();
  const upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> | undefined => {
    if (wirePort.takeUpgrade(request, head)) return undefined;
    // Until the upgrade, the connection is served like any other request.
    const response = new ServerResponse(request);
    if (!(socket instanceof TLSSocket)) {
      socket.destroy();
      return undefined;
    }
    response.assignSocket(socket);
    response.shouldKeepAlive = false;
    response.on('finish', () => socket.end());
    socket.setKeepAlive(true, keepAliveMs);
    upgradedSockets.add(socket);
    socket.on('close', () => upgradedSockets.delete(socket));
    const upgradeRequest = { request, socket, head, protocol: upgradeProtocol(request) };
    return serve(options, { request, response, streams, batcher }, upgradeRequest);
  };
  serveHttpSafely(server, {
    request: (request, response) => {
      const releasesBefore = releaseCount;
      response.on('finish', () => {
        if (releaseCount > releasesBefore) request.socket.end();
        else if (!server.listening) closeIdle(server);
      });
      return serve(options, { request, response, streams, batcher });
    },
    upgrade,
    onError: (error) => options.log.warn({ error }, 'could not send the response to a request'),
  });
  await listen(server, address);
  const boundAddress = server.address();
  const port = typeof boundAddress === 'object' && boundAddress !== null ? boundAddress.port : address.port;
  return {
    address: { host: address.host, port },
    clients: {
      listen: wirePort.listen,
      release: () => {
        releaseCount += 1;
        http2.drain();
        server.closeIdleConnections();
        streams.abortWatches();
        waitingRequests.release();
      },
    },
    close: async () => {
      for (const socket of upgradedSockets) socket.destroy();
      const serverClosed = new Promise<void>((resolve) => server.close(() => resolve()));
      streams.abortAll();
      http2.drain();
      await waitForResponses(options.world, serverClosed);
      server.closeAllConnections();
      http2.close();
    },
  };
}

function createHttpsServer(tls: HttpsOptions['tls']): Server {
  const server = createServer({
    ca: tls.caPem,
    cert: tls.certPem,
    key: tls.keyPem,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2',
    ...headersDeadline(headersTimeoutMs),
    maxHeaderSize: headerBytesMax,
    ALPNProtocols: ['h2', 'http/1.1'],
  });
  server.maxConnections = connectionsMax;
  server.keepAliveTimeout = 60_000;
  return server;
}

/**
 * Closes idle HTTP/1.1 connections. Deferred, so that the connection whose response has just finished counts
 * as idle too.
 */
function closeIdle(server: Server): void {
  setImmediate(() => server.closeIdleConnections());
}

/** Waits until all clients have their responses, but at most shutdownGraceMs. */
async function waitForResponses(world: World, serverClosed: Promise<void>): Promise<void> {
  let timer: Timer | undefined;
  const timeout = new Promise<void>((resolve) => {
    timer = world.timers.setTimeout(resolve, timingsOf(world).shutdownGraceMs);
  });
  await Promise.race([serverClosed, timeout]);
  timer?.cancel();
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly streams: OpenStreams;
  readonly batcher: RequestBatcher;
}

/** Serves a request by HTTP/1.1: authenticates the user, calls the handler and sends the response. */
async function serve(
  options: HttpsOptions,
  { request, response, streams, batcher }: Exchange,
  upgradeRequest?: UpgradeRequest,
): Promise<void> {
  const abortController =
    upgradeRequest === undefined ? abortOnDisconnect(request.socket, response) : new AbortController();
  // An upgraded connection outlives its response, so its socket is observed.
  upgradeRequest?.socket.on('close', () => abortController.abort());
  const target = splitTarget(request.url ?? '/');
  const reply = await handleRequest(options, batcher, {
    method: request.method ?? 'GET',
    target,
    socket: request.socket,
    headers: request.headers,
    handlerHeaders: sanitizeHeaders(request),
    body: upgradeRequest === undefined && hasBody(request) ? request : undefined,
    signal: abortController.signal,
    upgrade: upgradeRequest?.protocol,
  });
  if (reply.isDroppedByFault === true) return void request.socket.destroy();
  if (upgradeRequest !== undefined && isWebSocketStream(upgradeRequest, reply)) {
    if (upgradeRequest.socket instanceof TLSSocket) response.detachSocket(upgradeRequest.socket);
    return streamOverWebSocket(upgradeRequest, reply);
  }
  if (upgradeRequest === undefined || reply.upgrade === undefined) {
    const onEnd = streams.add(abortController, reply, target.query);
    return sendReply(options, request, response, reply).finally(onEnd);
  }
  if (upgradeRequest.socket instanceof TLSSocket) response.detachSocket(upgradeRequest.socket);
  const errorReply = await serveUpgrade(options.world, upgradeRequest, reply.upgrade);
  if (errorReply === undefined) return;
  if (upgradeRequest.socket instanceof TLSSocket) response.assignSocket(upgradeRequest.socket);
  return sendReply(options, request, response, errorReply);
}

/** Removes the client's token. Each value of the Impersonate-* headers is kept separately. */
function sanitizeHeaders(request: IncomingMessage): ReceivedHeaders {
  const { headers } = request;
  const { authorization: _secret, ...safeHeaders } = headers;
  if (safeHeaders['sec-websocket-protocol'] !== undefined)
    safeHeaders['sec-websocket-protocol'] = offeredProtocols(request).join(', ');
  const impersonationNames = Object.keys(safeHeaders).filter((name) => name.startsWith('impersonate-'));
  if (impersonationNames.length === 0) return safeHeaders;
  // Read only if needed, because Node.js computes this property at the first access.
  const { headersDistinct } = request;
  const impersonationHeaders = impersonationNames.map(
    (name) => [name, headersDistinct[name]?.map(decodeUtf8Header)] as const,
  );
  return { ...safeHeaders, ...Object.fromEntries(impersonationHeaders) };
}

/** According to RFC 9112, 6.3, a request without these headers has no body. */
function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || !['0', undefined].includes(headers['content-length']);
}

async function sendReply(
  options: HttpsOptions,
  request: IncomingMessage,
  response: ServerResponse,
  reply: ApiReply,
): Promise<void> {
  const { headers, body } = await encodeReply(reply, request.headers['accept-encoding']);
  response.writeHead(reply.code, headers);
  if (body instanceof Uint8Array) {
    response.end(request.method === 'HEAD' ? undefined : body);
    return;
  }
  response.flushHeaders();
  if (request.method === 'HEAD') {
    response.end();
    void discardBody(body);
    return;
  }
  // HTTP/1.0 has no chunks: the body ends with the connection.
  const isChunked = reply.isFiniteStream !== true && response.chunkedEncoding;
  if (isChunked) useManualChunking(response);
  // Write to the socket directly: a ServerResponse holds its writes back until the next tick, so no watcher
  // would get an event before it is queued for all of them. A pipelined response has no socket yet.
  const destination = (isChunked ? response.socket : undefined) ?? response;
  await writeStreamedBody(options, destination, { ...reply, body }, isChunked ? encodeChunk : undefined);
  response.end(isChunked ? lastChunk : undefined);
}
