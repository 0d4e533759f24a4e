import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { createGunzip, createInflate } from 'node:zlib';
import { statusErrors } from '@kubelab/api';
import type { WireStream } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import type { ApiCall, ApiReply, StreamChunk } from '../request/contract.js';
import { hopByHopHeaders, isIdentityHeader } from '../request/headers.js';
import { pipeBody } from './pipe-body.adapter.js';
import { HtmlLinkRewriter, type LinkContext, rewriteProxiedLink } from './proxied-links.js';
import { WireDuplex } from './wire-duplex.adapter.js';

/** Timeout for connecting. The response may take any time, because clients use long polling. */
const connectTimeoutMs = 30_000;

/**
 * CORS headers are removed from responses, because a proxied server must not decide which origins can read
 * from the apiserver.
 */
const corsHeaders: ReadonlySet<string> = new Set(
  ['credentials', 'headers', 'methods', 'origin'].map((name) => `access-control-allow-${name}`),
);

export interface ProxyTarget {
  readonly scheme: 'http' | 'https';
  readonly host: string;
  readonly port: number;
  /** Path and query for the target server. */
  readonly path: string;
  /**
   * The part of the client's URL before `path`. Redirects and links in pages are prefixed with it. Without a
   * prefix, the response is passed on unchanged.
   */
  readonly prefix?: string;
  /** A stream to the target. If absent, the apiserver connects to it directly. */
  readonly stream?: WireStream;
  /** Called once after the exchange. */
  readonly done: () => void;
}

interface ProxyResponse {
  readonly response: IncomingMessage;
  /** The connection, if the target has upgraded it. */
  readonly upgradedConnection?: { readonly socket: Duplex; readonly head: Buffer };
}

/**
 * Forwards one HTTP request to a target in the cluster. The bodies of the request and the
 * response are streamed. If the target accepts an upgrade (WebSocket, SPDY and others), the
 * client gets the target's connection.
 */
export async function proxyHttp(world: World, call: ApiCall, target: ProxyTarget): Promise<ApiReply> {
  let reply: ProxyResponse;
  try {
    reply = await sendRequest(world, call, target);
  } catch (error) {
    target.done();
    const why = messageOf(error);
    throw statusErrors.serviceUnavailable(`error trying to reach service: ${why}`);
  }
  const { response, upgradedConnection } = reply;
  if (upgradedConnection !== undefined) {
    const close = () => {
      upgradedConnection.socket.destroy();
      target.done();
    };
    const upgrade = {
      type: 'connection',
      head: formatUpgradeHead(response),
      initialBytes: upgradedConnection.head,
    } as const;
    return {
      code: 101,
      headers: {},
      body: new Uint8Array(0),
      upgrade: { ...upgrade, socket: upgradedConnection.socket, close },
    };
  }
  const linkContext = linkContextOf(call, target);
  const { headers, repeated } = responseHeaders(response, linkContext);
  const decoder = linkContext === undefined ? undefined : htmlDecoder(call, headers);
  if (linkContext === undefined || decoder === undefined)
    return { code: response.statusCode ?? 502, headers, repeated, body: streamChunks(response, target) };
  // The length of the rewritten page is not known.
  const { 'content-length': _length, 'content-encoding': _encoding, ...pageHeaders } = headers;
  const rewriter = new HtmlLinkRewriter((link) => rewriteProxiedLink(link, linkContext));
  const body = rewriteLinks(streamChunks(decoder(response), target), rewriter);
  return { code: response.statusCode ?? 502, headers: pageHeaders, repeated, body };
}

function linkContextOf(call: ApiCall, { prefix, host, port }: ProxyTarget): LinkContext | undefined {
  if (prefix === undefined) return undefined;
  return { prefix, targetHost: `${host}:${port}`, clientHost: call.headers.host ?? '' };
}

/** Returns the status line and the headers as the target sent them. */
export function formatUpgradeHead({ statusMessage = '', rawHeaders }: IncomingMessage): string {
  const lines = rawHeaders.flatMap((name, at) => (at % 2 === 0 ? [`${name}: ${rawHeaders[at + 1]}`] : []));
  return [`HTTP/1.1 101 ${statusMessage}`, ...lines, '', ''].join('\r\n');
}

function responseHeaders(
  { headersDistinct }: IncomingMessage,
  linkContext: LinkContext | undefined,
): Required<Pick<ApiReply, 'headers' | 'repeated'>> {
  const headers: Record<string, string> = {};
  const repeated: Record<string, readonly string[]> = {};
  for (const [name, values = []] of Object.entries(headersDistinct)) {
    if (hopByHopHeaders.has(name) || (linkContext !== undefined && corsHeaders.has(name))) continue;
    headers[name] = values.join(', ');
    if (values.length > 1) repeated[name] = values;
  }
  if (linkContext !== undefined && headers.location !== undefined)
    headers.location = rewriteProxiedLink(headers.location, linkContext);
  return { headers, repeated };
}

/** Returns how to decode a page, or undefined if the response is not HTML or has an unknown encoding. */
function htmlDecoder(
  { method }: ApiCall,
  headers: Readonly<Record<string, string>>,
): ((response: IncomingMessage) => AsyncIterable<Buffer>) | undefined {
  const type = headers['content-type']?.split(';')[0]?.trim().toLowerCase();
  if (type !== 'text/html' || method === 'HEAD') return undefined;
  // pipeline() destroys the decoder with the error, so the reader receives it.
  const decodeWith = (decoder: Duplex) => (response: IncomingMessage) =>
    pipeline(response, decoder, () => {});
  switch (headers['content-encoding']?.toLowerCase() ?? '') {
    case '':
    case 'identity':
      return (response) => response;
    case 'gzip':
      return decodeWith(createGunzip());
    case 'deflate':
      return decodeWith(createInflate());
    default:
      return undefined;
  }
}

/**
 * Rewrites the links in an HTML body. The body is decoded as Latin-1, which preserves every byte in any
 * encoding.
 */
async function* rewriteLinks(
  body: AsyncIterable<StreamChunk>,
  rewriter: HtmlLinkRewriter,
): AsyncGenerator<StreamChunk> {
  const toChunk = (text: string) => ({ bytes: Buffer.from(text, 'latin1'), trace: undefined });
  for await (const { bytes } of body) yield toChunk(rewriter.push(Buffer.from(bytes).toString('latin1')));
  yield toChunk(rewriter.end());
}

async function* streamChunks(
  body: AsyncIterable<Uint8Array> & { destroy?: () => void },
  target: ProxyTarget,
): AsyncGenerator<StreamChunk> {
  try {
    for await (const bytes of body) yield { bytes, trace: undefined };
  } finally {
    body.destroy?.();
    target.done();
  }
}

const isCredential = (name: string) =>
  name === 'authorization' || name.startsWith('impersonate-') || isIdentityHeader(name);

function requestHeaders(call: ApiCall, target: ProxyTarget): Record<string, string | number> {
  const headers: Record<string, string | number> = { host: `${target.host}:${target.port}` };
  for (const [name, value] of Object.entries(call.headers))
    if (!hopByHopHeaders.has(name) && !isCredential(name)) headers[name] = value;
  if (call.upgrade !== undefined)
    Object.assign(headers, { connection: 'Upgrade', upgrade: call.headers.upgrade ?? '' });
  if (call.bodyStream === undefined) headers['content-length'] = call.body.length;
  if (target.prefix !== undefined) headers['x-forwarded-uri'] = call.path;
  return headers;
}

function sendRequest(world: World, call: ApiCall, target: ProxyTarget): Promise<ProxyResponse> {
  return new Promise((resolve, reject) => {
    const timer = world.timers.setTimeout(
      () => request.destroy(new Error(`no connection within ${connectTimeoutMs} ms`)),
      connectTimeoutMs,
    );
    const request: ClientRequest = httpRequest({
      method: call.method,
      path: target.path,
      headers: requestHeaders(call, target),
      createConnection: () =>
        openConnection(target, {
          onConnect: () => timer.cancel(),
          onError: (error) => request.destroy(error),
        }),
    });
    const onClientDisconnect = () => request.destroy(new Error('the client has disconnected'));
    call.signal.addEventListener('abort', onClientDisconnect, { once: true });
    request.on('close', () => call.signal.removeEventListener('abort', onClientDisconnect));
    request.on('error', (error) => {
      timer.cancel();
      reject(error);
    });
    request.on('response', (response) => resolve({ response }));
    request.on('upgrade', (response, socket, head) =>
      resolve({ response, upgradedConnection: { socket, head } }),
    );
    if (call.bodyStream === undefined) request.end(call.body);
    else void pipeBody(call.bodyStream, request);
  });
}

function openConnection(
  target: ProxyTarget,
  { onConnect, onError }: { readonly onConnect: () => void; readonly onError: (error: Error) => void },
): Duplex {
  const { stream, host, port, scheme } = target;
  const rawSocket = stream === undefined ? connect({ host, port }) : new WireDuplex(stream);
  rawSocket.once('connect', onConnect);
  if (scheme === 'http') return rawSocket;
  // Like in Kubernetes, the certificate is not verified, because servers in pods
  // usually have self-signed ones.
  rawSocket.on('error', onError);
  return connectTls({ socket: rawSocket, rejectUnauthorized: false });
}
