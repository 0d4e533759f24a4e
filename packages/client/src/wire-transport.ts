import { ApiError, type Status, statusErrors } from '@kubelab/api';
import {
  type DialOptions,
  dialServingServer,
  FailoverRecorder,
  type Message,
  noBytes,
  type StreamMessage,
  type WireClient,
  type WireContext,
  WireError,
} from '@kubelab/wire';
import { type ApiRequestHead, type ApiResponseHead, apiMethods } from './api-methods.js';
import type { ApiRequest, ApiResponse, ApiStream, ApiTransport } from './transport.js';

/**
 * A long deadline, so that slow requests can finish. Servers that have exited or are unresponsive are
 * detected much earlier, when their connection fails.
 */
const deadlineMsDefault = 30_000;
const retryDelayMs = 100;

/**
 * Connects to the apiservers over kubelab's internal RPC protocol (packages/wire). The transport uses one
 * apiserver at a time, and fails over to another when the connection breaks, or when only that apiserver
 * has lost etcd.
 */
export function connectApiserver(
  context: WireContext,
  options: Pick<DialOptions, 'addresses' | 'tls' | 'overlapsAttempts'>,
): ApiTransport {
  // This records lost and restored connections for incident reports.
  const failoverSteps = new FailoverRecorder(context.telemetry, 'apiserver', { failsOverImmediately: true });
  let isServing = false;
  let isStopping = false;
  const closeIfUnusable = () => {
    if (isStopping && !(client.connected && isServing)) void client.close();
  };
  const client: WireClient = dialServingServer(context, {
    ...options,
    to: 'apiserver',
    onLost: (server, reason) => failoverSteps.recordLoss(server, reason),
    // After a server has announced its shutdown, the connection closes when its requests have finished.
    onClose: closeIfUnusable,
    onServingKnown: (canServe) => {
      isServing = canServe;
      closeIfUnusable();
    },
    onLeave: (server) => failoverSteps.recordLeaving(server),
    onOpen: () => failoverSteps.recordRecovery(client.server),
  });
  const stopReconnecting = () => {
    isStopping = true;
    closeIfUnusable();
  };
  return { ...apiTransportOver(context, client), stopReconnecting };
}

/** Sends API requests on an existing connection to an apiserver. */
export function apiTransportOver(context: WireContext, client: WireClient): ApiTransport {
  return {
    request: (request) => send(context, client, request),
    stream: (request) => openStream(client, request, Number.POSITIVE_INFINITY),
    close: () => client.close(),
  };
}

function toWireMessage({ method, path, query, headers, body }: ApiRequest): Message<ApiRequestHead> {
  return {
    head: { method, path, query: withoutUndefined(query), headers: headers ?? {} },
    payload: body ?? noBytes,
  };
}

function withoutUndefined(query: ApiRequest['query']): ApiRequest['query'] {
  return Object.fromEntries(Object.entries(query ?? {}).filter(([, value]) => value !== undefined));
}

/** Retries until the deadline. A write is retried only if it was certainly not executed. */
async function send({ world }: WireContext, client: WireClient, request: ApiRequest): Promise<ApiResponse> {
  const deadlineAtMs = world.clock.monotonicMs() + (request.deadlineMs ?? deadlineMsDefault);
  const isRead = request.method === 'GET';
  for (;;) {
    try {
      const deadlineMs = Math.max(1, deadlineAtMs - world.clock.monotonicMs());
      const { signal, trace } = request;
      const { head, payload } = await client.request(apiMethods.request, toWireMessage(request), {
        deadlineMs,
        signal,
        trace,
      });
      return { ...checkResponseHead(head), body: payload };
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      // The response may be too large for one message, so read it as a stream.
      if (isRead && error.code === 'resourceExhausted' && error.mayHaveExecuted)
        return readInChunks(client, request, Math.max(1, deadlineAtMs - world.clock.monotonicMs()));
      const canRetry = error.retryable || (isRead && error.code === 'unavailable');
      if (
        !canRetry ||
        world.clock.monotonicMs() + retryDelayMs >= deadlineAtMs ||
        request.signal?.aborted === true
      )
        throw asApiError(error);
    }
    await world.timers.sleep(retryDelayMs);
  }
}

/** Reads a response that does not fit into one message, such as the list of a large kind. */
async function readInChunks(
  client: WireClient,
  request: ApiRequest,
  deadlineMs: number,
): Promise<ApiResponse> {
  const stream = await openStream(client, request, deadlineMs);
  const bodyChunks: Uint8Array[] = [];
  for await (const { bytes } of stream) bodyChunks.push(bytes);
  return { code: stream.code, headers: stream.headers, body: Buffer.concat(bodyChunks) };
}

async function openStream(client: WireClient, request: ApiRequest, deadlineMs: number): Promise<ApiStream> {
  const { signal, trace } = request;
  const stream = client.openStream(apiMethods.stream, toWireMessage(request), { deadlineMs, signal, trace });
  const iterator = stream[Symbol.asyncIterator]();
  let firstMessage: IteratorResult<StreamMessage<ApiResponseHead | null>>;
  try {
    firstMessage = await iterator.next();
  } catch (error) {
    throw error instanceof WireError ? asApiError(error) : error;
  }
  if (firstMessage.done === true)
    throw statusErrors.serviceUnavailable('the apiserver closed the stream without a response');
  const { head, payload, trace: firstTrace } = firstMessage.value;
  const readChunks = async function* () {
    if (payload.byteLength > 0) yield { bytes: payload, trace: firstTrace };
    try {
      for (let next = await iterator.next(); next.done !== true; next = await iterator.next())
        yield { bytes: next.value.payload, trace: next.value.trace };
    } catch (error) {
      throw error instanceof WireError ? asApiError(error) : error;
    }
  };
  return {
    ...checkResponseHead(head),
    [Symbol.asyncIterator]: readChunks,
    cancel: () => stream.fail(new WireError('canceled', 'the reader is done')),
  };
}

function checkResponseHead(head: ApiResponseHead | null): ApiResponseHead {
  if (typeof head?.code === 'number') return head;
  throw statusErrors.internal("the apiserver's response has no status code");
}

function asApiError(error: WireError): ApiError {
  return new ApiError(statusOf(error), { cause: error });
}

function statusOf(error: WireError): Status {
  switch (error.code) {
    case 'deadlineExceeded':
      return statusErrors.timeout(error.message).status;
    case 'resourceExhausted':
      return statusErrors.tooManyRequests(error.message, 1).status;
    default:
      return statusErrors.serviceUnavailable(error.message).status;
  }
}

/**
 * Whether a failed write may have been executed, because its response was lost or late. The caller must then
 * check the result before it writes again.
 */
export function writeMayHaveExecuted(error: ApiError): boolean {
  return error.cause instanceof WireError ? !error.cause.retryable : error.code === 504;
}
