import { type ClientHttp2Session, connect } from 'node:http2';
import { connect as connectSocket, type Socket } from 'node:net';
import type { Address } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import {
  type Call,
  frameHeaderBytes,
  frameMessage,
  GrpcError,
  grpcCode,
  messageBytesMax,
} from './contract.js';
import type { GrpcTransport } from './methods.js';
import { shortSocketPath } from './socket-path.adapter.js';

type Target = string | (Address & { readonly localAddress?: string | undefined });

/** The longest timer delay that Node.js supports. */
const timerMsMax = 2 ** 31 - 1;

/** Calls gRPC methods with one request and one response over a Unix socket or plain TCP. */
export class GrpcChannel {
  readonly #target: Target;
  readonly #responseBytesMax: number;
  #session: ClientHttp2Session | undefined;

  /** A string `target` is the path of a Unix socket. */
  constructor(target: Target, responseBytesMax = messageBytesMax) {
    this.#target = target;
    this.#responseBytesMax = responseBytesMax;
  }

  /** Rejects with GrpcError. */
  async call<Request, Response>(
    { path, request, response }: Call<Request, Response>,
    value: Request,
    timeoutMs: number,
  ): Promise<Response> {
    return response.decode(await this.#send(path, request.encode(value), timeoutMs));
  }

  /** Returns the transport function that `createGrpcClient` takes. */
  createTransport(timeoutMs: number): GrpcTransport {
    return (path, request) => this.#send(path, request, timeoutMs);
  }

  #send(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const fail = (code: number, message: string) => reject(new GrpcError(code, message));
      const stream = this.#ensureSession(fail).request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        'grpc-timeout': formatGrpcTimeout(timeoutMs),
      });
      const parts: Buffer[] = [];
      let receivedBytes = 0;
      let responseHeaders: Readonly<Record<string, unknown>> = {};
      const collectHeaders = (headers: Readonly<Record<string, unknown>>) => {
        responseHeaders = { ...responseHeaders, ...headers };
      };
      stream.setTimeout(Math.min(timeoutMs, timerMsMax), () => {
        fail(grpcCode.deadlineExceeded, `no answer within ${timeoutMs / 1000} s`);
        stream.close();
      });
      stream.on('error', (error) => fail(grpcCode.unavailable, error.message));
      stream.on('response', collectHeaders);
      stream.on('trailers', collectHeaders);
      stream.on('data', (part: Buffer) => {
        receivedBytes += part.length;
        if (receivedBytes <= this.#responseBytesMax) parts.push(part);
        else {
          fail(grpcCode.unavailable, `the response has more than ${this.#responseBytesMax} bytes`);
          stream.close();
        }
      });
      stream.on('end', () => {
        const code = Number(responseHeaders['grpc-status'] ?? grpcCode.unavailable);
        if (code !== grpcCode.ok)
          return fail(
            code,
            decodeStatusMessage(String(responseHeaders['grpc-message'] ?? `gRPC status ${code}`)),
          );
        resolve(Buffer.concat(parts).subarray(frameHeaderBytes));
      });
      stream.end(frameMessage(request));
    });
  }

  close(): void {
    this.#session?.close();
  }

  /** Unlike close(), does not wait for calls in flight. */
  destroy(): void {
    this.#session?.destroy();
  }

  /** Connects on first use, and again after the connection has closed. */
  #ensureSession(fail: (code: number, message: string) => void): ClientHttp2Session {
    if (this.#session !== undefined && !this.#session.closed && !this.#session.destroyed)
      return this.#session;
    const target = this.#target;
    const targetName = typeof target === 'string' ? target : `${target.host}:${target.port}`;
    const session =
      typeof target === 'string'
        ? connect('http://localhost', { createConnection: () => connectUnixSocket(target) })
        : connect(`http://${targetName}`, { createConnection: () => connectSocket(target) });
    session.on('error', (error) => fail(grpcCode.unavailable, `${targetName}: ${error.message}`));
    session.on('close', () => {
      if (this.#session === session) this.#session = undefined;
    });
    session.unref();
    this.#session = session;
    return session;
  }
}

function connectUnixSocket(path: string): Socket {
  try {
    const shortPath = shortSocketPath(path);
    return connectSocket(shortPath.path).once('close', shortPath.release);
  } catch (error) {
    throw new GrpcError(grpcCode.unavailable, messageOf(error));
  }
}

/**
 * Returns the value of `grpc-timeout`, which has at most eight digits and a unit: milliseconds, or
 * seconds if that is too long. Pure.
 */
export function formatGrpcTimeout(ms: number): string {
  const [wholeMs, valueMax] = [Math.max(1, Math.round(ms)), 99_999_999];
  return wholeMs <= valueMax ? `${wholeMs}m` : `${Math.min(valueMax, Math.ceil(wholeMs / 1000))}S`;
}

/** gRPC percent-encodes its status messages. */
function decodeStatusMessage(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // An unencoded message with a percent sign.
  }
}
