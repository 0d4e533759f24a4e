// A local HTTPS gateway through which an external program, such as the real kube-scheduler, reaches the
// apiservers.

import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { ApiError, statusErrors } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import { parseRequestUrl, refuseUpgrade, serveHttpSafely, type TlsMaterial } from '@kubelab/world';
import type { ApiRequest, ApiTransport } from '../transport.js';

/** This limit is above the apiserver's, so that an oversized body gets the apiserver's usual error. */
const bodyBytesMax = 4 * 2 ** 20;
const connectionsMax = 2_000;
/** Longer than Go keeps an idle connection (90 s), so that no request races with the server closing it. */
const idleTimeoutMs = 120_000;
/** The same as the apiserver's request timeout. */
const deadlineMs = 60_000;
const forwardedMethods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;
const forwardedHeaderPattern = /^(accept|content-type|user-agent|if-none-match|impersonate-.+)$/;

export interface GatewayOptions {
  readonly transport: ApiTransport;
  readonly tls: TlsMaterial;
  readonly log: Logger;
  /** A request with this bearer token is sent with the credentials of `transport`. */
  readonly token: string;
}

/**
 * Serves the API over HTTPS on a free port of 127.0.0.1, and passes each request to the transport. Other
 * tokens, such as those of service accounts, are passed on for the apiserver to check. Requests without a
 * token are refused, because every user of the machine can connect.
 */
export async function serveGateway(options: GatewayOptions): Promise<{ url: string; close(): void }> {
  const server = createServer({ cert: options.tls.certPem, key: options.tls.keyPem });
  server.maxConnections = connectionsMax;
  server.keepAliveTimeout = idleTimeoutMs;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  serveHttpSafely(server, {
    request: (request, response) => forwardRequest(options, request, response),
    upgrade: (_request, socket) => refuseUpgrade(socket, 501),
    onError: (error) => options.log.warn({ error }, 'could not serve an API request of the custom component'),
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the gateway has no port');
  return {
    url: `https://127.0.0.1:${address.port}`,
    close: () => server.close().closeAllConnections(),
  };
}

async function forwardRequest(
  { transport, token }: GatewayOptions,
  httpRequest: IncomingMessage,
  response: ServerResponse,
) {
  const clientDisconnect = new AbortController();
  response.on('close', () => clientDisconnect.abort());
  try {
    const request = { signal: clientDisconnect.signal, ...(await readApiRequest(httpRequest, token)) };
    if (!isStream(request)) {
      const { code, headers, body } = await transport.request(request);
      response.writeHead(code, { ...headers, 'content-length': body.byteLength }).end(body);
      return;
    }
    const stream = await transport.stream(request);
    response.writeHead(stream.code, stream.headers).flushHeaders();
    for await (const { bytes } of stream)
      if (!response.write(bytes)) await once(response, 'drain', { signal: clientDisconnect.signal });
    response.end();
  } catch (error) {
    if (clientDisconnect.signal.aborted) return;
    if (!(error instanceof ApiError)) throw error;
    // If a watch fails midway, end the response normally. The program then opens a new watch, which reaches
    // another apiserver.
    if (response.headersSent) response.end();
    else
      response
        .writeHead(error.code, { 'content-type': 'application/json' })
        .end(JSON.stringify(error.status));
  }
}

async function readApiRequest(httpRequest: IncomingMessage, token: string): Promise<ApiRequest> {
  const { authorization = '', traceparent } = httpRequest.headers;
  if (!/^Bearer \S+$/i.test(authorization)) throw statusErrors.unauthorized();
  const method = forwardedMethods.find((candidate) => candidate === httpRequest.method);
  if (method === undefined)
    throw statusErrors.badRequest(`the method ${httpRequest.method} is not supported by the gateway`);
  const headers: Record<string, string | string[]> = {};
  for (const [name, values = []] of Object.entries(httpRequest.headersDistinct))
    if (forwardedHeaderPattern.test(name))
      headers[name] = name.startsWith('impersonate-') ? values : values.join(',');
  if (!tokensEqual(authorization.slice('Bearer '.length), token)) headers.authorization = authorization;
  const url = parseRequestUrl(httpRequest);
  return {
    method,
    path: url.pathname,
    query: queryOf(url),
    headers,
    body: await readBody(httpRequest),
    trace: typeof traceparent === 'string' ? traceparent : undefined,
    deadlineMs,
  };
}

function queryOf({ searchParams }: URL): NonNullable<ApiRequest['query']> {
  return Object.fromEntries(
    [...searchParams].map(([name, value]) => {
      const values = searchParams.getAll(name);
      return [name, values.length > 1 ? values : value];
    }),
  );
}

function tokensEqual(presentedToken: string, token: string): boolean {
  const [presentedBytes, expectedBytes] = [Buffer.from(presentedToken), Buffer.from(token)];
  return presentedBytes.length === expectedBytes.length && timingSafeEqual(presentedBytes, expectedBytes);
}

async function readBody(httpRequest: IncomingMessage): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of httpRequest) {
    size += chunk.length;
    if (size <= bodyBytesMax) chunks.push(chunk);
  }
  if (size > bodyBytesMax) throw statusErrors.tooLarge(bodyBytesMax);
  return Buffer.concat(chunks);
}

function isStream({ method, path, query: { watch, follow } = {} }: ApiRequest): boolean {
  // Like the apiserver, reads the first value of a repeated parameter.
  const isSet = (value: typeof watch) => !/^(false|0)$/i.test([value ?? []].flat()[0] ?? 'false');
  return (
    method === 'GET' && (isSet(watch) || isSet(follow) || /^\/(api|apis\/[^/]+)\/[^/]+\/watch\//.test(path))
  );
}
