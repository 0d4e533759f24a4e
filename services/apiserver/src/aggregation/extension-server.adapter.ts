import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import type { WireStream } from '@kubelab/wire';
import type { TlsMaterial, World } from '@kubelab/world';
import type { Upgrade } from '../request/contract.js';
import type { Method } from '../request/request-info.js';
import { formatUpgradeHead } from '../streaming/http-proxy.adapter.js';
import { pipeBody } from '../streaming/pipe-body.adapter.js';
import { WireDuplex } from '../streaming/wire-duplex.adapter.js';
import { DialingAgent } from '../webhook/dialing-agent.adapter.js';
import { certificateErrorText, networkErrorText } from '../webhook/go-errors.adapter.js';

const connectTimeoutMs = 10_000;

/** A reachable endpoint of the server's Service. */
export interface DialedEndpoint {
  readonly host: string;
  readonly port: number;
  /** A stream to the endpoint. If absent, the apiserver connects to it directly. */
  readonly stream?: WireStream;
  /** Called once, when the connection closes. */
  readonly done: () => void;
}

export interface ExtensionServerOptions {
  readonly world: World;
  /** The client certificate with which the apiserver authenticates to the extension server. */
  readonly frontProxy: TlsMaterial;
  /** The name that the server's certificate must have. */
  readonly serverName: string;
  /** The trusted CA certificates. If undefined, the default root CAs are used. */
  readonly caPem: string | undefined;
  readonly insecureSkipTlsVerify: boolean;
  readonly dial: () => Promise<DialedEndpoint>;
}

export interface ExtensionRequest {
  readonly method: Method;
  /** Path and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
  /** The protocol to which the client wants to upgrade its connection. */
  readonly upgrade?: string | undefined;
}

export interface ExtensionResponse {
  readonly code: number;
  /** The header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** Read to the end or cancel with `return()`; otherwise the connection stays open. */
  readonly body: AsyncGenerator<{ readonly bytes: Uint8Array; readonly trace: undefined }>;
  /** Set if the server has upgraded the connection. */
  readonly upgrade?: Upgrade & { readonly type: 'connection' };
}

/** A client of the HTTPS server behind one APIService. It reuses connections. */
export class ExtensionServer {
  readonly #options: ExtensionServerOptions;
  readonly #agent: DialingAgent;

  constructor(options: ExtensionServerOptions) {
    this.#options = options;
    this.#agent = new DialingAgent(() => this.connect());
  }

  close(): void {
    this.#agent.destroy();
  }

  /** Returns an abort signal with which callers limit the duration of send(). */
  timeoutSignal(milliseconds: number): AbortSignal {
    return AbortSignal.timeout(milliseconds);
  }

  /** Resolves when the response headers arrive. Rejects if the server does not respond. */
  async send(request: ExtensionRequest): Promise<ExtensionResponse> {
    for (;;) {
      const attempt = this.#startRequest(request);
      try {
        return await attempt.response;
      } catch (error) {
        // The server may have closed an idle connection just as it was reused.
        const { reusedSocket } = attempt.request;
        const isIdempotent = request.method === 'GET' || request.method === 'HEAD';
        if (!reusedSocket || !isIdempotent || request.signal.aborted)
          throw new Error(networkErrorText(error), { cause: error });
      }
    }
  }

  #startRequest({ method, path, headers, body, signal, upgrade }: ExtensionRequest) {
    const lengthHeader =
      body instanceof Uint8Array && body.length > 0 ? { 'content-length': body.length } : {};
    const upgradeHeaders = upgrade === undefined ? {} : { connection: 'Upgrade', upgrade };
    const requestHeaders = Object.fromEntries(
      Object.entries({ host: this.#options.serverName, ...headers, ...lengthHeader, ...upgradeHeaders }).map(
        ([name, value]) => [name, typeof value === 'object' ? [...value] : value],
      ),
    );
    const request: ClientRequest = httpRequest({ method, path, headers: requestHeaders, agent: this.#agent });
    const onAbort = () =>
      request.destroy(
        signal.reason instanceof Error ? signal.reason : new Error('the client has disconnected'),
      );
    const response = new Promise<ExtensionResponse>((resolve, reject) => {
      if (signal.aborted) onAbort();
      else signal.addEventListener('abort', onAbort, { once: true });
      request.on('close', () => signal.removeEventListener('abort', onAbort));
      request.on('error', reject);
      request.on('response', (message) => resolve(toExtensionResponse(message)));
      request.on('upgrade', (message, socket, initialBytes) => {
        const close = () => void socket.destroy();
        const connection = {
          type: 'connection',
          head: formatUpgradeHead(message),
          initialBytes,
          socket,
          close,
        } as const;
        resolve({ ...toExtensionResponse(message), upgrade: connection });
      });
    });
    if (body instanceof Uint8Array) request.end(body);
    else void pipeBody(body, request);
    return { request, response };
  }

  /** Opens a TLS connection to an endpoint of the Service. */
  async connect(): Promise<TLSSocket> {
    const { world, frontProxy, serverName, caPem, insecureSkipTlsVerify, dial } = this.#options;
    const { host, port, stream, done } = await dial();
    const rawSocket = stream === undefined ? connect({ host, port }) : new WireDuplex(stream);
    return new Promise((resolve, reject) => {
      const tlsSocket = connectTls({
        socket: rawSocket,
        servername: serverName,
        cert: frontProxy.certPem,
        key: frontProxy.keyPem,
        // The certificate is checked below, before anything is sent.
        rejectUnauthorized: false,
        ...(caPem === undefined ? {} : { ca: caPem, allowPartialTrustChain: true }),
      });
      const fail = (error: Error) => {
        timer.cancel();
        tlsSocket.destroy();
        reject(error);
      };
      const onTimeout = () =>
        fail(new Error(`no TLS connection to ${host}:${port} within ${connectTimeoutMs} ms`));
      const timer = world.timers.setTimeout(onTimeout, connectTimeoutMs);
      rawSocket.on('error', fail);
      tlsSocket.on('error', fail);
      tlsSocket.once('close', () => {
        rawSocket.destroy();
        done();
      });
      tlsSocket.once('secureConnect', () => {
        timer.cancel();
        const certificateError = insecureSkipTlsVerify
          ? undefined
          : certificateErrorText(tlsSocket, { name: serverName, caPem });
        if (certificateError === undefined) resolve(tlsSocket);
        else fail(new Error(certificateError));
      });
    });
  }
}

function toExtensionResponse(message: IncomingMessage): ExtensionResponse {
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(message.headers))
    if (value !== undefined) headers[name] = typeof value === 'string' ? value : value.join(', ');
  return { code: message.statusCode ?? 502, headers, body: readChunks(message) };
}

async function* readChunks(message: IncomingMessage): ExtensionResponse['body'] {
  try {
    for await (const bytes of message) yield { bytes, trace: undefined };
  } finally {
    message.destroy();
  }
}
