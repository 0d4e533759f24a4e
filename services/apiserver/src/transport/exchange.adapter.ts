// Request and response handling that the HTTP/1.1 and HTTP/2 servers share: authentication, reading bodies,
// compression and streaming.

import { type IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex, Readable, Writable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';
import { apiError, bodyBytesMax, statusErrors } from '@kubelab/api';
import { watchFieldsOf, watchParametersOf } from '@kubelab/client';
import type { Logger, MessageCollector, ReadContent, Tracer } from '@kubelab/telemetry';
import { watchContent } from '@kubelab/telemetry/contents';
import {
  apiFieldsOf,
  createMessageRecord,
  labelMessage,
  type MessageEnvelope,
  type MessageSubject,
} from '@kubelab/telemetry/messages';
import { type Address, parseRequestUrl, type TlsMaterial, type World } from '@kubelab/world';
import type { Auditor } from '../audit/auditor.js';
import { type Credentials, userOf } from '../auth/authenticate.js';
import type { BodyReservation } from '../request/body-memory.js';
import type { ApiCall, ApiHandler, ApiReply, StreamChunk } from '../request/contract.js';
import type { Method } from '../request/request-info.js';
import { requestTimeoutMsMax, withRequestTimeout } from '../request/request-timeout.js';
import type { UserInfo } from '../request/scope.js';
import type { WriteTraceSampler } from '../request/write-trace-sampler.js';
import { gzipStream } from './gzip.adapter.js';
import { peerCertificate } from './peer-certificate.adapter.js';

const supportedMethods: ReadonlySet<string> = new Set<Method>([
  'GET',
  'HEAD',
  'POST',
  'PUT',
  'PATCH',
  'DELETE',
  'OPTIONS',
]);
/** A client that reads nothing from a stream for this time is disconnected. */
const stallTimeoutMs = 30_000;
/** Upgraded and HTTP/2 connections may be idle, so TCP keep-alive detects clients that have disappeared. */
export const keepAliveMs = 30_000;
const gzipBytesMin = 128 * 1024;
/** Fast compression, like in Kubernetes: the CPU is usually the bottleneck, not the network. */
const gzipLevel = constants.Z_BEST_SPEED;
const compress = promisify(gzip);

/** Options of the HTTPS server. */
export interface HttpsOptions {
  readonly world: World;
  readonly address: Address;
  readonly tls: TlsMaterial;
  readonly name: string;
  /** Records requests and responses for later inspection. */
  readonly messages: MessageCollector;
  readonly tracer: Tracer;
  readonly writeSampler: WriteTraceSampler;
  /** Returns undefined (401) if the credentials are invalid. */
  readonly authenticate: (credentials: Credentials) => Promise<UserInfo | undefined>;
  readonly log: Logger;
  readonly handler: ApiHandler;
  /** Records the requests that do not reach the handler. */
  readonly auditor?: Auditor | undefined;
}

export function methodNotAllowedReply(): ApiReply {
  const message = 'the server does not allow this method on the requested resource';
  return statusReply(apiError('MethodNotAllowed', message).status, 405);
}

export function isMethod(method: string): method is Method {
  return supportedMethods.has(method);
}

export function statusReply(body: object, code: number): ApiReply {
  return {
    code,
    headers: { 'content-type': 'application/json' },
    body: new TextEncoder().encode(`${JSON.stringify(body)}\n`),
  };
}

/**
 * Returns undefined if the credentials are invalid, or if an error prevented the
 * check. Such errors are logged.
 */
export async function authenticateRequest(
  options: HttpsOptions,
  socket: Duplex,
  { authorization = '', 'sec-websocket-protocol': webSocketProtocols }: IncomingHttpHeaders,
): Promise<UserInfo | undefined> {
  try {
    return await options.authenticate({
      certificate: certificateUserOf(socket),
      authorization,
      webSocketProtocols,
    });
  } catch (error) {
    options.log.warn({ error }, 'the client of a request could not be identified');
    return undefined;
  }
}

/** The user of each connection's certificate. */
const usersBySocket = new WeakMap<TLSSocket, UserInfo>();

function certificateUserOf(socket: Duplex): UserInfo | 'invalid' | undefined {
  if (!(socket instanceof TLSSocket)) return undefined;
  const cachedUser = usersBySocket.get(socket);
  if (cachedUser !== undefined) return cachedUser;
  const { subject, fingerprint256 } = peerCertificate(socket);
  if (subject === undefined) return undefined;
  if (!socket.authorized) return 'invalid';
  const toArray = (value: string | string[] | undefined) =>
    value === undefined ? [] : Array.isArray(value) ? value : [value];
  const fingerprint = fingerprint256.replaceAll(':', '').toLowerCase();
  const user = userOf(
    { commonName: toArray(subject.CN)[0] ?? '', organizations: toArray(subject.O) },
    fingerprint,
  );
  usersBySocket.set(socket, user);
  return user;
}

/** Splits the target of a request into its path and its query. Throws a TypeError if it is not a URL. */
export function splitTarget(target: string): Pick<ApiCall, 'path' | 'query' | 'search'> {
  // Fast path: parsing as a URL would not change such a simple path.
  if (/^(\/[\w-][\w.-]*)+$/.test(target)) return { path: target, query: {}, search: '' };
  const url = parseRequestUrl({ url: target });
  // Copy the path. Traces keep it, and a substring would retain the whole URL, which can have a megabyte.
  const path = Buffer.from(url.pathname).toString('latin1');
  const query: Record<string, string[]> = {};
  for (const key of new Set(url.searchParams.keys())) query[key] = url.searchParams.getAll(key);
  return { path, query, search: /\?.*/.exec(target)?.[0] ?? '' };
}

/**
 * Reads a request body. Rejects with 413 if the body is too large, 429 if the memory budget (`reservation`)
 * is exhausted, and 504 on a timeout. After a rejection, the remaining body is read and discarded, so that
 * the client receives the response.
 */
export async function readBody(
  { world }: { readonly world: Pick<World, 'timers'> },
  request: Readable,
  bytesMax: number,
  reservation: BodyReservation,
): Promise<Uint8Array> {
  const bufferedBody = readBufferedBody(request, bytesMax);
  if (bufferedBody !== undefined) {
    reservation.add(bufferedBody.byteLength);
    return bufferedBody;
  }
  const chunks: Buffer[] = [];
  let rejection: unknown;
  const rejectBody = (error: unknown) => {
    rejection = error;
    chunks.length = 0;
    reservation.release();
  };
  const bodyReceived = new Promise<void>((resolve, reject) => {
    let size = 0;
    const settle = () => (rejection === undefined ? resolve() : reject(rejection));
    request.on('data', (chunk: Buffer) => {
      size += chunk.length;
      try {
        if (rejection !== undefined) return;
        if (size > bytesMax) throw statusErrors.tooLarge(bytesMax);
        reservation.add(chunk.length);
        chunks.push(chunk);
      } catch (error) {
        rejectBody(error);
      } finally {
        // Stop draining a rejected body that is far beyond the limit.
        if (size > 8 * bodyBytesMax) request.destroy();
      }
    });
    const rejectIncomplete = () =>
      reject(rejection ?? statusErrors.badRequest('the body of the request is incomplete'));
    request.on('end', settle).on('close', () => request.readableEnded || rejectIncomplete());
    if (request.destroyed) rejectIncomplete();
  });
  try {
    await withRequestTimeout(world, requestTimeoutMsMax, bodyReceived);
  } catch (error) {
    rejectBody(error);
    throw error;
  }
  // Empty `chunks`. The listeners would retain them for the whole request, and V8 frees old objects late.
  const { buffer, byteOffset, byteLength } = Buffer.concat(chunks.splice(0));
  return new Uint8Array(buffer, byteOffset, byteLength);
}

/** Returns the body if all of it has already arrived, as most do. That saves listeners and a timer. */
function readBufferedBody(request: Readable, bytesMax: number): Uint8Array | undefined {
  if (!(request instanceof IncomingMessage) || !request.complete || request.readableLength > bytesMax)
    return undefined;
  const body: Buffer | null = request.read();
  return body === null ? undefined : new Uint8Array(body.buffer, body.byteOffset, body.byteLength);
}

export interface EncodedReply {
  readonly headers: Readonly<Record<string, string | string[] | number>>;
  readonly body: ApiReply['body'];
}

/** Returns the headers and the body to send. Large bodies are compressed if the client accepts that. */
export async function encodeReply(reply: ApiReply, acceptEncoding: unknown): Promise<EncodedReply> {
  const allHeaders: Record<string, string | string[] | number> = {};
  for (const name in reply.headers)
    if (name !== 'transfer-encoding') allHeaders[name] = reply.headers[name] ?? '';
  for (const name in reply.repeated) allHeaders[name] = [...(reply.repeated[name] ?? [])];
  const isEncoded = allHeaders['content-encoding'] !== undefined;
  const shouldGzip = !isEncoded && typeof acceptEncoding === 'string' && acceptEncoding.includes('gzip');
  const gzipHeaders = { 'content-encoding': 'gzip', vary: varyWithEncoding(reply.headers.vary) };
  const { body } = reply;
  if (!(body instanceof Uint8Array))
    return shouldGzip && reply.isFiniteStream === true
      ? { headers: { ...allHeaders, ...gzipHeaders }, body: gzipStream(body, gzipLevel) }
      : { headers: allHeaders, body };
  allHeaders['content-length'] = body.byteLength;
  if (body.byteLength <= gzipBytesMin || !shouldGzip) return { headers: allHeaders, body };
  const compressedBody = await compress(body, { level: gzipLevel });
  return {
    headers: { ...allHeaders, ...gzipHeaders, 'content-length': compressedBody.byteLength },
    body: compressedBody,
  };
}

/** All watchers receive an event in turn, and share its fields. */
let latestEvent: { readonly watch: MessageSubject['watch']; readonly subject: MessageSubject } | undefined;

function labelEvent(watch: MessageSubject['watch']): MessageSubject {
  if (latestEvent === undefined || latestEvent.watch !== watch)
    latestEvent = { watch, subject: labelMessage({ method: 'https', watch }) };
  return latestEvent.subject;
}

/**
 * Writes a streamed body at the client's speed, passing each chunk through `frame`. The producer of the body
 * must limit how much data it buffers meanwhile.
 */
export async function writeStreamedBody(
  options: HttpsOptions,
  destination: Writable,
  { body, isFiniteStream, setChunkSink, served }: ApiReply & { readonly body: AsyncIterable<StreamChunk> },
  frame = (bytes: Uint8Array) => bytes,
): Promise<void> {
  const call = served?.call;
  const request = call && apiFieldsOf(call.method, call.path, watchParametersOf(call.query));
  const write = ({ bytes, trace }: StreamChunk): boolean => {
    if (isFiniteStream !== true && bytes.byteLength > 0)
      recordMessage(
        options,
        labelEvent(watchFieldsOf(bytes, request)),
        {
          timeMs: options.messages.nowMs(),
          direction: 'send',
          role: 'event',
          trace,
          bytes: bytes.byteLength,
        },
        () => call && watchContent(call.path, bytes),
      );
    return bytes.byteLength === 0 || destination.write(frame(bytes));
  };
  // Fast path: the producer writes chunks directly as long as they fit into the output buffer.
  setChunkSink?.((chunk) => {
    if (
      destination.destroyed ||
      destination.writableLength + chunk.bytes.byteLength >= destination.writableHighWaterMark
    )
      return false;
    write(chunk);
    return true;
  });
  for await (const chunk of body) {
    if (destination.destroyed) break;
    if (!write(chunk)) await waitForDrain(options.world, destination);
  }
}

/** Resolves when the stream takes more data or has closed. Destroys the stream of a stalled client. */
function waitForDrain({ timers }: World, stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const settle = () => {
      timer.cancel();
      stream.off('drain', settle).off('close', settle).off('error', settle);
      resolve();
    };
    const timer = timers.setTimeout(() => {
      // Without an error, HTTP/2 clients would take the part that they received for the whole body.
      stream.destroy(new Error('the client has stopped reading'));
      settle();
    }, stallTimeoutMs);
    stream.on('drain', settle).on('close', settle).on('error', settle);
  });
}

export function unauthorizedReply(): ApiReply {
  return statusReply(statusErrors.unauthorized().status, 401);
}

function varyWithEncoding(vary: string | undefined): string {
  return vary === undefined ? 'Accept-Encoding' : `${vary}, Accept-Encoding`;
}

/** Records a message from or to a client of HTTPS. */
export function recordMessage(
  { name, messages }: HttpsOptions,
  subject: MessageSubject,
  envelope: Omit<MessageEnvelope, 'from' | 'to'>,
  readContent?: ReadContent,
): void {
  const [from, to] = envelope.direction === 'receive' ? ['client', name] : [name, 'client'];
  messages.record(createMessageRecord(subject, { from, to, ...envelope }), readContent);
}
