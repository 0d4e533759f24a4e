import {
  createServer as createHttpServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { Logger } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import {
  type Address,
  DiskError,
  headersDeadline,
  type Identity,
  listen,
  parseRequestUrl,
  refuseUpgrade,
  serveHttpSafely,
  type TlsMaterial,
} from '@kubelab/world';
import { readBounded, tryParseJson } from '@kubelab/world/helpers';
import { failureResponse, isOperator } from '../request-router.js';
import type { Sessions, SessionUser } from '../sessions.js';
import type { CheckToken } from '../token-checks.js';
import type { ApiProxy } from './api-proxy.adapter.js';
import { type Asset, chooseEncoding } from './assets.js';
import { extractBearerToken } from './credentials.adapter.js';
import { pageHeaders, rejectionReason } from './guard.js';
import type { SessionConnections } from './session-connections.js';

const connectionsMax = 500;
const headersTimeoutMs = 10_000;
const bodyBytesMax = 1 << 20;
const apiPathPattern = /^\/(apis?|openapi|version|readyz|livez|healthz|metrics)(\/|\?|$)/;
const notBuiltMessage = 'The dashboard is not built: run `npm run build` and restart dashboard-0.\n';

/** The dashboard's own API for signed-in users. Paths are relative to /dashboard/. */
export interface DashboardService {
  /** Returns undefined if there is no such path. A WireError is sent to the browser as an error response. */
  handle(path: string, body: unknown, user: Identity): Promise<unknown>;
  /** Accepts the WebSocket or rejects it with `refuse`, which sends a status code. */
  upgrade(
    path: URL,
    user: Identity,
    client: { readonly request: IncomingMessage; readonly socket: Duplex; readonly head: Buffer },
    refuse: (code: number) => void,
  ): void;
}

export interface WebServerOptions {
  readonly httpsAddress: Address;
  readonly httpListen: Address | undefined;
  readonly tls: TlsMaterial;
  readonly assets: ReadonlyMap<string, Asset>;
  readonly sessions: Sessions;
  readonly connections: SessionConnections;
  /** Returns the user of a Kubernetes bearer token, or undefined if it is invalid. May throw WireError. */
  readonly reviewToken: (token: string) => Promise<SessionUser | undefined>;
  readonly checkToken: CheckToken;
  readonly proxy: ApiProxy;
  readonly service: DashboardService;
  readonly log: Logger;
}

interface RequestContext {
  readonly secure: boolean;
  readonly url: URL;
  readonly user: SessionUser | undefined;
  readonly bearerToken: string | undefined;
  /** The valid session that identifies the user. Undefined for a client certificate. */
  readonly session: string | undefined;
}

/**
 * Serves the dashboard's files and API over HTTPS for everybody, and over HTTP for browsers on this machine.
 */
export async function serveWeb(
  options: WebServerOptions,
): Promise<{ readonly plainPort: number | undefined; close(): void }> {
  const { tls, httpsAddress, httpListen } = options;
  const tlsOptions = {
    ca: tls.caPem,
    cert: tls.certPem,
    key: tls.keyPem,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2',
  } as const;
  const deadline = headersDeadline(headersTimeoutMs);
  const upgradedSockets = new Set<Duplex>();
  const servers: Server[] = [];
  const startServer = async (server: Server, address: Address) => {
    server.maxConnections = connectionsMax;
    serveHttpSafely(server, {
      request: (request, response) => handleRequest(options, request, response),
      upgrade: (request, socket, head) => {
        upgradedSockets.add(socket);
        socket.on('close', () => upgradedSockets.delete(socket));
        return handleUpgrade(options, request, socket, head);
      },
      onError: (error) => options.log.warn({ error }, 'a dashboard request failed'),
    });
    await listen(server, address);
    servers.push(server);
  };
  await startServer(createHttpsServer({ ...tlsOptions, ...deadline }), httpsAddress);
  if (httpListen !== undefined) await startServer(createHttpServer(deadline), httpListen);
  const httpAddress = servers[1]?.address();
  return {
    plainPort: typeof httpAddress === 'object' ? httpAddress?.port : undefined,
    close: () => {
      for (const server of servers) {
        server.close();
        server.closeAllConnections();
      }
      for (const socket of upgradedSockets) socket.destroy();
    },
  };
}

/**
 * Identifies the user by the session, which is a bearer token, or else by the client certificate. The session
 * comes first, so that a link signs in its own user in any browser.
 */
async function authenticate(
  { sessions, checkToken }: WebServerOptions,
  request: IncomingMessage,
): Promise<RequestContext & { readonly certificate: boolean }> {
  const { socket } = request;
  const secure = socket instanceof TLSSocket;
  const url = parseRequestUrl(request);
  const session = extractBearerToken(request);
  const certificate = secure && socket.authorized;
  const context = { secure, url, bearerToken: session, certificate };
  // A socket that closes during the check loses its certificate.
  const certificateUser = certificate ? certificateUserOf(socket) : undefined;
  if (session !== undefined) await checkToken(session);
  const sessionUser = session === undefined ? undefined : sessions.verifySession(session);
  if (sessionUser !== undefined) return { ...context, user: sessionUser, session };
  return { ...context, user: certificateUser, session: undefined };
}

/** Drops the user's token, which must not reach other components. */
function identityOf({ commonName, organizations }: SessionUser): Identity {
  return { commonName, organizations };
}

function certificateUserOf(socket: TLSSocket): Identity {
  const { subject } = socket.getPeerCertificate();
  const toArray = (value: string | string[] | undefined) => (value === undefined ? [] : [value].flat());
  return { commonName: toArray(subject.CN)[0] ?? '', organizations: toArray(subject.O) };
}

function checkOrigin(
  request: IncomingMessage,
  context: { secure: boolean; certificate: boolean },
  isUpgrade: boolean,
) {
  return rejectionReason({
    method: request.method ?? 'GET',
    isHttps: context.secure,
    host: request.headers.host ?? '',
    origin: request.headers.origin,
    isUpgrade,
    hasCertificate: context.certificate,
  });
}

async function handleRequest(
  options: WebServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const context = await authenticate(options, request);
  const { url, user, session } = context;
  const rejection = checkOrigin(request, context, false);
  if (rejection !== undefined) return sendText(response, 403, `${rejection}\n`);
  if (url.pathname === '/login') return serveSignInPage(options, request, response, url);
  const isApi = apiPathPattern.test(url.pathname);
  if (!isApi && !url.pathname.startsWith('/dashboard/'))
    return serveAsset(options, request, response, url.pathname);
  if (url.pathname === '/dashboard/login') return signIn(options, request, response);
  if (url.pathname === '/dashboard/token') return mintToken(options, context, response);
  if (user === undefined) return sendJson(response, 401, { message: notSignedInMessage });
  if (isApi) {
    if (response.destroyed) return;
    if (session !== undefined) options.connections.add(session, response);
    return options.proxy.serve(request, response, `${url.pathname}${url.search}`, user);
  }
  if (url.pathname === '/dashboard/logout') return logout(options, request, response, context);
  const body = await readJsonBody(request);
  if (body === undefined)
    return sendJson(response, 400, { message: `the body must be JSON of at most ${bodyBytesMax} bytes` });
  try {
    const reply = await options.service.handle(
      url.pathname.slice('/dashboard/'.length),
      body,
      identityOf(user),
    );
    return reply === undefined
      ? sendJson(response, 404, { message: `there is no ${url.pathname}` })
      : sendJson(response, 200, reply);
  } catch (error) {
    return sendFailure(response, error);
  }
}

function sendFailure(response: ServerResponse, error: unknown): void {
  if (!(error instanceof WireError)) throw error;
  const { status, body } = failureResponse(error);
  sendJson(response, status, body);
}

const notSignedInMessage = "you are not signed in; './kubelab dashboard' prints a sign-in link";

/** Creates the token of a sign-in link. This is the only route that accepts Kubernetes' bearer tokens. */
async function mintToken(options: WebServerOptions, context: RequestContext, response: ServerResponse) {
  const { bearerToken } = context;
  try {
    const user =
      context.user ?? (bearerToken === undefined ? undefined : await options.reviewToken(bearerToken));
    if (user === undefined) return sendJson(response, 401, { message: notSignedInMessage });
    const token = options.sessions.mintToken(
      context.user ?? { ...user, ...(bearerToken && { bearerToken }) },
    );
    return sendJson(response, 200, { token, user: user.commonName, operator: isOperator(user) });
  } catch (error) {
    return sendFailure(response, error);
  }
}

async function handleUpgrade(
  options: WebServerOptions,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
) {
  const context = await authenticate(options, request);
  const refuse = (code: number) => refuseUpgrade(socket, code);
  if (checkOrigin(request, context, true) !== undefined) return refuse(403);
  const { user, url, session } = context;
  if (user === undefined) return refuse(401);
  if (socket.destroyed) return;
  if (session !== undefined) options.connections.add(session, socket);
  if (apiPathPattern.test(url.pathname))
    return options.proxy.upgrade(request, socket, head, `${url.pathname}${url.search}`, user);
  options.service.upgrade(url, identityOf(user), { request, socket, head }, refuse);
}

const usedLinkMessage =
  "This link has already been used, or is older than five minutes. './kubelab dashboard' prints a new one.";

/**
 * Serves the page itself when a browser opens a sign-in link. The page exchanges the token for a session
 * (`signIn`) and stores it.
 */
function serveSignInPage(
  options: WebServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  url: URL,
) {
  if (!options.sessions.isTokenValid(url.searchParams.get('token') ?? ''))
    return sendText(response, 403, `${usedLinkMessage}\n`);
  return serveAsset(options, request, response, '/');
}

async function signIn(options: WebServerOptions, request: IncomingMessage, response: ServerResponse) {
  if (request.method !== 'POST') return sendJson(response, 405, { message: 'only POST is allowed' });
  const body = await readJsonBody(request);
  const { token }: { token?: unknown } = typeof body === 'object' && body !== null ? body : {};
  const identity = typeof token === 'string' ? options.sessions.redeemToken(token) : undefined;
  if (identity === undefined) return sendJson(response, 403, { message: usedLinkMessage });
  return sendJson(response, 200, { session: options.sessions.createSession(identity) });
}

async function logout(
  options: WebServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  { session = '' }: RequestContext,
) {
  if (request.method !== 'POST') return sendJson(response, 405, { message: 'only POST is allowed' });
  try {
    const saving = options.sessions.revoke(session);
    options.connections.closeEnded();
    await saving;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const message = `you are signed out, but the sign-out could not be saved, so the session may work again after a restart of dashboard-0: ${error.message}`;
    return sendJson(response, 500, { message });
  }
  sendJson(response, 200, {});
}

function serveAsset(
  options: WebServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
) {
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return sendText(response, 405, 'only GET is allowed\n');
  const asset = options.assets.get(path === '/' ? '/index.html' : path);
  if (asset === undefined) {
    const isBuilt = options.assets.size > 0;
    return sendText(response, isBuilt ? 404 : 503, isBuilt ? `there is no ${path}\n` : notBuiltMessage);
  }
  const headers = {
    ...pageHeaders,
    'content-type': asset.type,
    etag: asset.etag,
    'cache-control': asset.immutable ? 'public, max-age=31536000, immutable' : 'no-cache',
    vary: 'Accept-Encoding',
  };
  if (request.headers['if-none-match'] === asset.etag) return void response.writeHead(304, headers).end();
  const { encoding, body } = chooseEncoding(asset, String(request.headers['accept-encoding'] ?? ''));
  response.writeHead(200, {
    ...headers,
    'content-length': body.byteLength,
    ...(encoding === 'identity' ? {} : { 'content-encoding': encoding }),
  });
  response.end(request.method === 'HEAD' ? undefined : body);
}

function sendText(response: ServerResponse, code: number, body: string) {
  response.writeHead(code, {
    ...pageHeaders,
    'content-type': 'text/plain; charset=utf-8',
    'cache-control': 'no-store',
  });
  response.end(body);
}

function sendJson(response: ServerResponse, code: number, body: unknown): void {
  response.writeHead(code, {
    ...pageHeaders,
    'content-type': 'application/json',
    'cache-control': 'no-store',
  });
  response.end(JSON.stringify(body));
}

/** Returns undefined if the body is not JSON or too large. */
async function readJsonBody(request: IncomingMessage): Promise<unknown> {
  const body = await readBounded(request, bodyBytesMax);
  if (body === undefined) return undefined;
  return body.length === 0 ? {} : tryParseJson(new TextDecoder().decode(body));
}
