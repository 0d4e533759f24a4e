import { ApiError, bodyBytesMax, type KindInfo, reviewKinds, statusErrors } from '@kubelab/api';
import type { Span } from '@kubelab/telemetry';
import { messageOf } from '@kubelab/world/helpers';
import type { RequestAudit } from './audit/auditor.js';
import { auditIdOf } from './audit/event-fields.js';
import { errorForm, reply } from './endpoints/negotiate.js';
import { holdSeatsUntilRead, holdWhileReading, releaseOnClose } from './endpoints/stream-release.js';
import { warningHeader } from './endpoints/warning-header.js';
import type { FaultyRequest } from './faults/faulty-request.js';
import type { Flow } from './flow/flow-control.js';
import type { Release } from './flow/priority-level.js';
import type { HandlerDependencies } from './handler-dependencies.js';
import type { BodyReservation } from './request/body-memory.js';
import { discardBody } from './request/body-streams.js';
import type { ApiCall, ApiReply } from './request/contract.js';
import { parseRequestInfo, type RequestInfo } from './request/request-info.js';
import { endRequestSpan, startRequestSpan } from './request/request-span.js';
import { withRequestTimeout } from './request/request-timeout.js';
import type { AcceptedWrite } from './request/scope.js';
import { asStatus } from './storage/store-errors.js';

export const streamedSubresources = ['log', 'exec', 'attach', 'portforward', 'proxy'];

/** The state of one request, which the steps of `createHandler` share. */
export interface RequestState {
  /** The request as it was received: before impersonation, and possibly without its body. */
  readonly call: ApiCall;
  readonly info: RequestInfo;
  readonly warnings: string[];
  readonly writes: AcceptedWrite[];
  readonly startedAtMs: number;
  /** True for watches and streamed subresources. They have no timeout and no span. */
  readonly isLongRunning: boolean;
  readonly span: Span | undefined;
  /** Undefined unless an audit policy selects the request. */
  readonly audit: RequestAudit | undefined;
  /** For a custom resource, it is undefined until the request is routed. */
  kind: KindInfo | undefined;
  /** The request's FlowSchema and priority level. Undefined until the user is known. */
  flow: Flow | undefined;
  /** Undefined unless faults are injected or requests are observed. */
  faultyRequest: FaultyRequest | undefined;
  /** Releases the request's flow control seats. The handler calls this function when it returns. */
  releaseSeats: Release;
}

const noopRelease: Release = () => {};

/** Parses the request's path and starts its span. */
export function createRequestState({ context, auditor }: HandlerDependencies, call: ApiCall): RequestState {
  const startedAtMs = context.world.clock.monotonicMs();
  const info = parseRequestInfo(call.method, call.path, call.query);
  const isLongRunning =
    info.verb === 'watch' || (info.resource && streamedSubresources.includes(info.subresource));
  const span = isLongRunning ? undefined : startRequestSpan(context.telemetry.tracer, call, info);
  const audit = auditor?.begin(call, info, call.user);
  void audit?.write('RequestReceived');
  return {
    call,
    info,
    audit,
    kind: info.resource ? info.kind : undefined,
    warnings: [],
    writes: [],
    startedAtMs,
    isLongRunning,
    span,
    flow: undefined,
    faultyRequest: undefined,
    releaseSeats: noopRelease,
  };
}

/** Records the kind of a request, and reports the use of a deprecated one. */
export function recordKind(
  { requestMetrics }: HandlerDependencies,
  state: RequestState,
  kind: KindInfo,
): void {
  state.kind = kind;
  if (kind.deprecation === undefined) return;
  state.warnings.push(kind.deprecation);
  state.audit?.annotate('k8s.io/deprecated', 'true');
  requestMetrics.recordDeprecated(state);
}

/** Limit for reviews, which all authenticated users may send: parsing a megabyte of YAML takes a second. */
const reviewBytesMax = 256 * 1024;

/**
 * Reads the body after authorization and before flow control: slow senders occupy no seat, and
 * unauthorized bodies are not read.
 */
export async function readRequestBody(
  call: ApiCall,
  info: RequestInfo,
  reservation: BodyReservation,
): Promise<ApiCall> {
  // The proxy subresource streams the body to its target instead.
  if (!info.resource || info.subresource === 'proxy') return call;
  const isReview = info.kind !== undefined && reviewKinds.includes(info.kind);
  const bytesMax = isReview ? reviewBytesMax : bodyBytesMax;
  if (call.body.byteLength > bytesMax) throw statusErrors.tooLarge(bytesMax);
  reservation.add(call.body.byteLength);
  return call.readBody === undefined ? call : { ...call, body: await call.readBody(bytesMax, reservation) };
}

/** Returns a promise only if the request has to wait. Throws or rejects with TooManyRequests (429). */
export function takeSeats(
  dependencies: HandlerDependencies,
  { info, isLongRunning, flow }: RequestState,
  { user, query, signal }: ApiCall,
): Release | Promise<Release> {
  if (isLongRunning) dependencies.flowControl.assertStreamCapacity();
  // Streams other than watches need no seats, like in Kubernetes.
  if (isLongRunning && info.verb !== 'watch') return noopRelease;
  return dependencies.flowControl.takeSeats(flow, { user, info, query, signal });
}

/** Rejects with Timeout (504) after `timeoutMs`. The body of a response that arrives later is discarded. */
export function withTimeout(
  dependencies: HandlerDependencies,
  pendingReply: Promise<ApiReply>,
  timeoutMs: number,
): Promise<ApiReply> {
  return withRequestTimeout(dependencies.context.world, timeoutMs, pendingReply).catch((error: unknown) => {
    void pendingReply.then(({ body }) => discardBody(body)).catch(() => undefined);
    throw error;
  });
}

/**
 * Accounts for a response that outlasts the handler. A finite body, such as a long list, takes over the
 * request's seats until it has been read. Other streams and upgraded connections count as open streams.
 */
export function trackStreams(
  { context, flowControl, requestMetrics }: HandlerDependencies,
  state: RequestState,
  response: ApiReply,
  timeoutMs: number,
): ApiReply {
  const { call } = state;
  const { body, upgrade } = response;
  if (!(body instanceof Uint8Array) && response.isFiniteStream === true && call.method !== 'HEAD') {
    const holdOptions = { release: state.releaseSeats, signal: call.signal, timeoutMs };
    state.releaseSeats = noopRelease;
    return {
      ...response,
      body: holdSeatsUntilRead(context.world, requestMetrics.measureStreamedList(state, body), holdOptions),
    };
  }
  if (body instanceof Uint8Array && upgrade === undefined) return response;
  const trackStream = () => requestMetrics.trackLongRunning(state, flowControl.trackStream());
  return {
    ...response,
    ...(body instanceof Uint8Array ? {} : { body: holdWhileReading(body, trackStream) }),
    ...(upgrade === undefined ? {} : { upgrade: releaseOnClose(upgrade, trackStream()) }),
  };
}

/** Turns an error into a Status. An unexpected error is logged and becomes InternalError (500). */
export function errorReply(dependencies: HandlerDependencies, call: ApiCall, thrown: unknown): ApiReply {
  const error = asStatus(thrown);
  if (!(error instanceof ApiError)) {
    dependencies.log.error(
      { error, method: call.method, path: call.path, trace: call.trace },
      'request failed',
    );
    return errorReply(dependencies, call, statusErrors.internal(messageOf(error)));
  }
  const retryAfterSeconds = error.status.details?.retryAfterSeconds;
  return reply(
    call,
    error.code,
    error.status,
    errorForm(call.headers.accept),
    retryAfterSeconds === undefined || retryAfterSeconds === 0
      ? {}
      : { 'retry-after': String(retryAfterSeconds) },
  );
}

/**
 * Ends the span, records metrics and audit events, adds the common headers, and applies injected faults to
 * the response. `call` has the impersonated user and the body, if the request came that far.
 */
export function finishRequest(
  dependencies: HandlerDependencies,
  state: RequestState,
  call: ApiCall,
  response: ApiReply,
): ApiReply | Promise<ApiReply> {
  const { warnings, startedAtMs, isLongRunning, audit, faultyRequest } = state;
  const { world } = dependencies.context;
  endRequestSpan(state, call, response);
  dependencies.requestMetrics.recordRequest(
    state,
    response,
    (world.clock.monotonicMs() - startedAtMs) / 1000,
  );
  const headers: Record<string, string> = {
    'audit-id': auditIdOf(call),
    'cache-control': 'no-cache, private',
    traceparent: call.trace,
    ...state.flow?.headers,
    ...response.headers,
  };
  const warning = warningHeader(warnings);
  if (warning !== undefined) headers.warning = warning;
  const fullReply = { served: { call, writes: state.writes }, ...response, headers };
  if (audit === undefined) return faultyRequest?.beforeResponse(fullReply) ?? fullReply;
  return audit
    .recordResponse(call, fullReply, isLongRunning)
    .then((auditedReply) => faultyRequest?.beforeResponse(auditedReply) ?? auditedReply);
}
