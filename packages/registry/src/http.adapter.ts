// The HTTP(S) client for image pulls, with support for proxies and per-registry TLS settings.

import { readFileSync } from 'node:fs';
import {
  type ClientRequest,
  Agent as HttpAgent,
  type IncomingMessage,
  request as requestHttp,
} from 'node:http';
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import { addressAttemptTimeoutMs, propertiesOf } from '@kubelab/world/helpers';
import { idleMsMax } from './contract.js';
import { createProxyError, type ProxySettings, selectProxy } from './proxy.js';

export interface TlsSettings {
  /** Certificate authorities in PEM, in addition to those of this machine. */
  readonly ca: readonly string[];
  readonly cert?: string;
  readonly key?: string;
  readonly skipVerify: boolean;
}

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD';
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls?: TlsSettings | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface HttpResponse {
  readonly status: number;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The bytes as they were sent: not decoded. Rejects if the connection breaks or is idle for 30 s. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Must be called if the body is not read to its end. Idempotent. */
  discard(): void;
}

/** Sends requests. Rejects with the error of the connection. Does not follow redirects. */
export interface Http {
  send(request: HttpRequest): Promise<HttpResponse>;
  /** Closes idle connections. */
  close(): void;
}

export interface HttpOptions {
  readonly proxies: ProxySettings;
  /** A Unix socket that speaks HTTP CONNECT. All connections go through it. Undefined: connect directly. */
  readonly egressSocket?: string | undefined;
  /** How long a server may take for its part of the TLS handshake. */
  readonly handshakeTimeoutMs?: number | undefined;
}

/**
 * The paths at which Linux distributions keep the certificate authorities that the machine's owner trusts.
 */
const systemCaPaths = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

export function createHttp(options: HttpOptions): Http {
  const agents = new Map<TlsSettings | undefined, HttpsAgent>();
  const httpAgent = new PlainAgent(options);
  const httpsAgentFor = (tls: TlsSettings | undefined) => {
    const agent = agents.get(tls) ?? new TunnelAgent(options, tls);
    agents.set(tls, agent);
    return agent;
  };
  return {
    send: async ({ url, method, headers, tls, signal }) => {
      const requestOptions = { method, headers, ...(signal === undefined ? {} : { signal }) };
      if (url.protocol === 'https:')
        return sendRequest(requestHttps(url, { ...requestOptions, agent: httpsAgentFor(tls) }));
      const proxy = selectProxy(url, options.proxies);
      if (proxy === undefined) return sendRequest(requestHttp(url, { ...requestOptions, agent: httpAgent }));
      // A proxy gets the whole URL of requests without TLS.
      return sendRequest(
        requestHttp({
          ...requestOptions,
          agent: httpAgent,
          ...addressOf(proxy),
          path: url.href,
          headers: { ...headers, host: url.host, ...proxyAuthorization(proxy) },
        }),
      ).catch((error: unknown) => Promise.reject(createProxyError(error, { proxy, url })));
    },
    close: () => {
      httpAgent.destroy();
      for (const agent of agents.values()) agent.destroy();
    },
  };
}

function sendRequest(request: ClientRequest): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    request.on('error', reject);
    request.setTimeout(idleMsMax, () =>
      request.destroy(Object.assign(new Error(`no data for ${idleMsMax / 1000} s`), { code: 'ETIMEDOUT' })),
    );
    request.on('response', (message) =>
      resolve({
        status: message.statusCode ?? 0,
        headers: headersOf(message),
        body: message,
        // Drains a short response, so that its connection can be reused.
        discard: () => void (isShortResponse(request, message) ? message.resume() : message.destroy()),
      }),
    );
    request.end();
  });
}

const drainBytesMax = 16 * 1024;
const isShortResponse = ({ method }: ClientRequest, { headers }: IncomingMessage) =>
  method === 'HEAD' || Number(headers['content-length'] ?? Number.POSITIVE_INFINITY) <= drainBytesMax;

const headersOf = ({ headers }: IncomingMessage) =>
  Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : value]),
  );

const addressOf = ({ hostname, port, protocol }: URL): Target => ({
  host: hostname.replace(/^\[|]$/g, ''),
  port: Number(port) || (protocol === 'https:' ? 443 : 80),
});

function proxyAuthorization({ username, password }: URL): Record<string, string> {
  if (username === '') return {};
  const userAndPassword = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { 'proxy-authorization': `Basic ${Buffer.from(userAndPassword).toString('base64')}` };
}

type ConnectCallback = (error: Error | null, socket: Duplex) => void;

/** Passes the result of a promise to a callback. */
function passToCallback(socket: Promise<Duplex>, callback: ConnectCallback | undefined): undefined {
  // An agent ignores the second argument if there is an error.
  socket.then(
    (connectedSocket) => callback?.(null, connectedSocket),
    (error: Error) => Reflect.apply(callback ?? (() => undefined), undefined, [error]),
  );
}

interface Target {
  readonly host: string;
  readonly port: number;
}

const targetOf = (options: object): Target => ({
  host: String(propertiesOf(options).host),
  port: Number(propertiesOf(options).port),
});

class PlainAgent extends HttpAgent {
  readonly #options: HttpOptions;

  constructor(options: HttpOptions) {
    super({ keepAlive: true });
    this.#options = options;
  }

  override createConnection(options: object, callback?: ConnectCallback): undefined {
    return passToCallback(dial(this.#options, targetOf(options)), callback);
  }
}

/** Makes TLS connections, through a proxy if the settings name one. */
class TunnelAgent extends HttpsAgent {
  readonly #options: HttpOptions;
  readonly #tls: TlsSettings | undefined;
  /** Cached, because it takes several milliseconds to create. */
  #secureContext: SecureContext | undefined;

  constructor(options: HttpOptions, tls: TlsSettings | undefined) {
    super({ keepAlive: true });
    this.#options = options;
    this.#tls = tls;
  }

  override createConnection(options: object, callback?: ConnectCallback): undefined {
    return passToCallback(this.#connect(targetOf(options)), callback);
  }

  async #connect(target: Target): Promise<Duplex> {
    const url = new URL(
      `https://${target.host.includes(':') ? `[${target.host}]` : target.host}:${target.port}`,
    );
    const proxy = selectProxy(url, this.#options.proxies);
    const socket = await (proxy === undefined
      ? dial(this.#options, target)
      : this.#connectThroughProxy(proxy, target).catch((error: unknown) =>
          Promise.reject(createProxyError(error, { proxy, url })),
        ));
    const { ca = [], cert, key, skipVerify = false } = this.#tls ?? {};
    this.#secureContext ??= createSecureContext({
      ca: [...trustedCas(), ...ca],
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
    });
    return this.#startTls(socket, {
      servername: serverName(target.host),
      secureContext: this.#secureContext,
      rejectUnauthorized: !skipVerify,
      host: target.host,
    });
  }

  async #connectThroughProxy(proxy: URL, target: Target): Promise<Duplex> {
    const proxyAddress = addressOf(proxy);
    const socket = await dial(this.#options, proxyAddress);
    const proxySocket =
      proxy.protocol === 'https:'
        ? await this.#startTls(socket, {
            servername: serverName(proxyAddress.host),
            host: proxyAddress.host,
            ca: trustedCas(),
          })
        : socket;
    return openTunnel(proxySocket, target, proxyAuthorization(proxy));
  }

  /**
   * The TLS handshake needs its own timeout, because a request's timeouts start only once it is connected.
   */
  #startTls(socket: Duplex, options: object): Promise<Duplex> {
    const { handshakeTimeoutMs = idleMsMax } = this.#options;
    return new Promise((resolve, reject) => {
      const tlsSocket = connectTls({ ...options, socket });
      const onTimeout = () => {
        const error = new Error(`no TLS handshake after ${handshakeTimeoutMs / 1000} s`);
        tlsSocket.destroy(Object.assign(error, { code: 'ETIMEDOUT' }));
      };
      tlsSocket.setTimeout(handshakeTimeoutMs, onTimeout);
      tlsSocket.once('error', reject);
      tlsSocket.once('secureConnect', () => {
        tlsSocket.off('error', reject);
        tlsSocket.setTimeout(0, onTimeout);
        resolve(tlsSocket);
      });
    });
  }
}

let cachedCas: readonly string[] | undefined;

/** The CAs of Node.js plus those of the machine, which may include corporate CAs. */
function trustedCas(): readonly string[] {
  cachedCas ??= [
    ...rootCertificates,
    ...[process.env.SSL_CERT_FILE, process.env.NODE_EXTRA_CA_CERTS, ...systemCaPaths].flatMap((path) => {
      try {
        return path === undefined || path === '' ? [] : [readFileSync(path, 'utf8')];
      } catch {
        return []; // A missing file is normal: each distribution uses only some of these paths.
      }
    }),
  ];
  return cachedCas;
}

async function dial({ egressSocket }: HttpOptions, target: Target): Promise<Duplex> {
  if (egressSocket === undefined)
    return waitForConnect(connect({ autoSelectFamilyAttemptTimeout: addressAttemptTimeoutMs, ...target }));
  return openTunnel(await waitForConnect(connect(egressSocket)), target, {});
}

function waitForConnect(socket: Socket): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const onTimeout = () => {
      const error = new Error(`no connection after ${idleMsMax / 1000} s`);
      socket.destroy(Object.assign(error, { code: 'ETIMEDOUT' }));
    };
    socket.setTimeout(idleMsMax, onTimeout);
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      socket.setTimeout(0);
      socket.off('timeout', onTimeout);
      resolve(socket);
    });
  });
}

/** Asks the proxy at the other end of `socket` to connect it to the target (RFC 9110, CONNECT). */
function openTunnel(
  socket: Duplex,
  { host, port }: Target,
  headers: Record<string, string>,
): Promise<Duplex> {
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  return new Promise((resolve, reject) => {
    const request = requestHttp({
      method: 'CONNECT',
      path: authority,
      headers: { ...headers, host: authority },
      createConnection: () => socket,
    });
    request.setTimeout(idleMsMax, () => request.destroy(new Error('the proxy is not responding')));
    request.once('error', reject);
    request.once('connect', ({ statusCode = 0, statusMessage = '' }, _, head) => {
      if (statusCode === 200) {
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
        return;
      }
      socket.destroy();
      const error = new Error(`the proxy refuses ${authority}: ${statusCode} ${statusMessage}`);
      reject(Object.assign(error, { code: 'EPROXY' }));
    });
    // A response with a body, such as 403 from a proxy, has the event `response` in some versions of Node.js.
    request.once('response', ({ statusCode }) => {
      socket.destroy();
      reject(Object.assign(new Error(`the proxy refuses ${authority}: ${statusCode}`), { code: 'EPROXY' }));
    });
    request.end();
  });
}

/** RFC 6066 forbids an IP address as the TLS server name, and Node.js 26 throws for one. */
function serverName(host: string): string {
  return /^[\d.]+$|:/.test(host) ? '' : host;
}
