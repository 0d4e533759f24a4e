import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import {
  Client,
  type ClientDuplexStream,
  connectivityState,
  credentials,
  Metadata,
  type StatusObject,
} from '@grpc/grpc-js';
import type { Address, TlsMaterial, World } from '@kubelab/world';
import type { Method } from './services.js';
import { type GrpcStatus, grpcCodes } from './status.js';

/**
 * A failed gRPC call, with the server's status code and message. If no server was reached, both come from
 * grpc-js.
 */
export class GrpcError extends Error implements GrpcStatus {
  override readonly name = 'GrpcError';
  readonly code: number;
  readonly details: string;
  constructor({ code, details }: GrpcStatus) {
    super(`${code}: ${details}`);
    this.code = code;
    this.details = details;
  }
}

/** The options of one gRPC call to etcd. `deadlineMs` is a duration, counted from the start of the call. */
export interface CallOptions {
  readonly deadlineMs: number;
  readonly signal?: AbortSignal | undefined;
  /** A member without a leader must refuse the call, instead of waiting or answering from its own state. */
  readonly requireLeader: boolean;
}

/** A bidirectional stream. Reading pauses while nobody consumes the responses. */
export interface GrpcStream<RequestInput, Response> {
  send(request: RequestInput): void;
  /** Ends when the server ends the call with OK; throws GrpcError otherwise. */
  readonly responses: AsyncIterable<Response>;
  cancel(): void;
}

/**
 * A connection to one member of etcd, opened on first use and again after it breaks. Without a
 * connection a call fails after `connectTimeoutMs`, or immediately if the last attempt to connect failed.
 * Such a call was certainly not sent.
 */
export interface GrpcChannel {
  unary<Request, RequestInput, Response, ResponseInput>(
    method: Method<Request, RequestInput, Response, ResponseInput>,
    request: RequestInput,
    options: CallOptions,
  ): Promise<Response>;
  stream<Request, RequestInput, Response, ResponseInput>(
    method: Method<Request, RequestInput, Response, ResponseInput>,
  ): Promise<GrpcStream<RequestInput, Response>>;
  close(): void;
}

export type ChannelSecurity = { readonly tls: TlsMaterial } | { readonly plain: true };

const connectTimeoutMs = 1_000;
const reconnectDelayMsMax = 2_000;
/**
 * A dead member is detected within the keep-alive interval plus the keep-alive timeout, even if its machine
 * disappeared without closing the connection.
 */
const keepAliveTimeMs = 10_000;
const keepAliveTimeoutMs = 5_000;

/** The header that etcd's own client sends for requireLeader. */
const requireLeaderMetadata = new Metadata();
requireLeaderMetadata.set('hasleader', 'true');

export function openChannel(
  world: Pick<World, 'clock'>,
  { host, port }: Address,
  security: ChannelSecurity,
): GrpcChannel {
  const target = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  const client = new Client(target, createCredentials(host, security), {
    ...(isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': placeholderServerName }),
    'grpc.max_receive_message_length': -1,
    'grpc.max_send_message_length': -1,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.min_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': reconnectDelayMsMax,
    'grpc.keepalive_time_ms': keepAliveTimeMs,
    'grpc.keepalive_timeout_ms': keepAliveTimeoutMs,
    // Retries are decided by the caller, which knows whether a call writes.
    'grpc.enable_retries': 0,
    // Gives each client its own connection, so that closing one client does not disturb another.
    'grpc.use_local_subchannel_pool': 1,
  });
  const ensureConnected = (timeoutMs: number) =>
    waitForConnection(client, world.clock, Math.min(timeoutMs, connectTimeoutMs));
  return {
    unary: async (method, request, options) => {
      const deadlineAtMs = world.clock.nowMs() + options.deadlineMs;
      await ensureConnected(options.deadlineMs);
      return new Promise((resolve, reject) => {
        const call = client.makeUnaryRequest(
          method.path,
          (value: typeof request) => method.request.encode(value),
          (bytes: Buffer) => method.response.decode(bytes),
          request,
          options.requireLeader ? requireLeaderMetadata.clone() : new Metadata(),
          { deadline: deadlineAtMs },
          (error, response) => {
            options.signal?.removeEventListener('abort', cancel);
            if (error !== null) reject(new GrpcError(error));
            else if (response === undefined) reject(noResponseError());
            else resolve(response);
          },
        );
        const cancel = () => call.cancel();
        options.signal?.addEventListener('abort', cancel, { once: true });
        if (options.signal?.aborted === true) cancel();
      });
    },
    stream: async (method) => {
      await ensureConnected(connectTimeoutMs);
      return wrapDuplexStream(
        client.makeBidiStreamRequest(
          method.path,
          (value) => method.request.encode(value),
          (bytes: Buffer) => method.response.decode(bytes),
          requireLeaderMetadata.clone(),
        ),
      );
    },
    close: () => client.close(),
  };
}

/**
 * Resolves when the channel is connected or has failed; in the latter case the call itself reports the
 * reason. Rejects if neither happens in time.
 */
async function waitForConnection(client: Client, clock: World['clock'], timeoutMs: number): Promise<void> {
  const channel = client.getChannel();
  const deadlineAtMs = clock.nowMs() + timeoutMs;
  for (;;) {
    const state = channel.getConnectivityState(true);
    if (state === connectivityState.SHUTDOWN) throw channelClosedError();
    if (state !== connectivityState.IDLE && state !== connectivityState.CONNECTING) return;
    await new Promise<void>((resolve, reject) => {
      channel.watchConnectivityState(state, deadlineAtMs, (error) => {
        if (error === undefined) resolve();
        else reject(notConnectedError(timeoutMs));
      });
    });
  }
}

function channelClosedError(): GrpcError {
  return new GrpcError({ code: grpcCodes.unavailable, details: 'The channel has been closed' });
}

function notConnectedError(timeoutMs: number): GrpcError {
  return new GrpcError({
    code: grpcCodes.unavailable,
    details: `No connection established within ${timeoutMs} ms`,
  });
}

function noResponseError(): GrpcError {
  return new GrpcError({ code: grpcCodes.internal, details: 'the call succeeded without a response' });
}

/**
 * A placeholder for the TLS server name, which must not be an IP address (RFC 6066). The certificate is still
 * checked against the address.
 */
const placeholderServerName = 'etcd.invalid';

function createCredentials(host: string, security: ChannelSecurity) {
  if ('plain' in security) return credentials.createInsecure();
  const { caPem, keyPem, certPem } = security.tls;
  return credentials.createSsl(Buffer.from(caPem), Buffer.from(keyPem), Buffer.from(certPem), {
    checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
  });
}

function wrapDuplexStream<RequestInput, Response>(
  call: ClientDuplexStream<RequestInput, Response>,
): GrpcStream<RequestInput, Response> {
  const status = new Promise<StatusObject>((resolve) => call.on('status', resolve));
  // The status reports the failure. Without a listener, an `error` event would crash the process.
  call.on('error', () => undefined);
  return {
    send: (request) => {
      call.write(request);
    },
    responses: readResponses(call, status),
    cancel: () => call.cancel(),
  };
}

async function* readResponses<RequestInput, Response>(
  call: ClientDuplexStream<RequestInput, Response>,
  status: Promise<StatusObject>,
): AsyncGenerator<Response> {
  try {
    const responses: AsyncIterable<Response> = call;
    for await (const response of responses) yield response;
  } catch (error) {
    // The stream breaks when the call fails; the status has the reason.
    if (!(error instanceof Error && 'code' in error)) throw error;
  } finally {
    call.cancel();
  }
  const { code, details } = await status;
  if (code !== grpcCodes.ok) throw new GrpcError({ code, details });
}
