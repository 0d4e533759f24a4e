import {
  ApiError,
  bindingKind,
  bodyBytesMax,
  componentStatusKind,
  groupVersions,
  type KindInfo,
  podKind,
  reviewKinds,
  statusErrors,
} from '@kubelab/api';
import { type Logger, type Metrics, newTraceparent, type Span, traceIdOf } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import type { ApiServices } from './aggregation/api-services.js';
import { isAvailable } from './aggregation/availability.js';
import { relay, unavailable } from './aggregation/relay.js';
import type { Authorizer } from './auth/authorize.js';
import { authorizeRequest } from './auth/authorize-request.js';
import { asImpersonated } from './auth/impersonate.js';
import type { Tokens } from './auth/tokens/index.js';
import type { CustomResources } from './crd/custom-resources.js';
import { componentStatuses } from './endpoints/component-status.js';
import { connectOptions } from './endpoints/connect-options.js';
import { customScale } from './endpoints/custom-scale.js';
import { discovery } from './endpoints/discovery.js';
import { evictPod } from './endpoints/eviction.js';
import { type HealthChecks, health, isHealth } from './endpoints/health.js';
import { held, heldUpgrade, keptUntilRead } from './endpoints/held-streams.js';
import { list } from './endpoints/list.js';
import type { ApiMetrics } from './endpoints/metrics.js';
import { type MetricsApi, metricsGroupVersion } from './endpoints/metrics-api.js';
import { acceptedForm, errorForm, jsonForm, reply, textReply } from './endpoints/negotiate.js';
import {
  createObject,
  deleteCollection,
  deleteObject,
  getObject,
  getScale,
  type ObjectCall,
  patchObject,
  updateObject,
  writeScale,
} from './endpoints/objects.js';
import { openApi } from './endpoints/openapi.js';
import { podCommand, podPortForward } from './endpoints/pod-streams.js';
import { createBinding, podLog } from './endpoints/pods.js';
import { proxy } from './endpoints/proxy.js';
import { review } from './endpoints/reviews.js';
import { createToken } from './endpoints/token-request.js';
import { warningHeader } from './endpoints/warning-header.js';
import { type WatchParts, watch } from './endpoints/watch.js';
import { checkWriteOptions, managerOf } from './endpoints/write-options.js';
import type { ApiFaults } from './faults/api-faults.js';
import type { FaultyRequest } from './faults/faulty-request.js';
import type { Flow, FlowControl } from './flow/flow-control.js';
import type { Release } from './flow/priority-level.js';
import { documentsWith } from './openapi/documents.js';
import type { Registry } from './registry/registry.js';
import { BodyMemory, type BodyShare } from './request/body-memory.js';
import type { ApiCall, ApiHandler, ApiReply } from './request/contract.js';
import { discard } from './request/gather.js';
import { type RequestInfo, requestInfo } from './request/request-info.js';
import { annotationOf, beginRequest, endRequest } from './request/request-span.js';
import { requestTimeout, within } from './request/request-timeout.js';
import type { RequestScope } from './request/scope.js';
import { asStatus } from './storage/storage.js';

const streamed = ['log', 'exec', 'attach', 'portforward', 'proxy'];
/** Subresources whose objects are requests. Like reviews, they are not stored and have no tables. */
const requestSubresources = ['binding', 'eviction', 'token'];

export interface HandlerParts {
  readonly context: WireContext;
  readonly tls: TlsMaterial;
  readonly registry: Registry;
  readonly custom: CustomResources;
  readonly apiServices: ApiServices;
  readonly authorizer: Authorizer;
  readonly tokens: Tokens;
  /** Address of this API for clients outside the cluster: `HOST:PORT`. */
  readonly externalHost: string;
  readonly health: HealthChecks;
  readonly flow: FlowControl;
  readonly faults: ApiFaults;
  readonly metrics: Metrics;
  readonly apiMetrics: ApiMetrics;
  readonly usage: MetricsApi;
  readonly log: Logger;
  readonly version: object;
}

/**
 * Creates the handler behind HTTPS, WebSocket and in-process calls. Its steps are: request info,
 * impersonation, authorization, reading the body, faults, flow control, endpoint. Errors of every step are
 * returned as a Status. Requests for the groups of extension servers are passed on after flow control.
 */
export function createHandler(parts: HandlerParts): ApiHandler {
  const { world } = parts.context;
  const { flow } = parts;
  const memory = new BodyMemory();
  return async (call) => {
    const startedMs = world.clock.monotonicMs();
    const info = requestInfo(call.method, call.path, call.query);
    const warnings: string[] = [];
    const long = info.verb === 'watch' || (info.resource && streamed.includes(info.subresource));
    const isStream = long && info.verb !== 'watch';
    const span = long ? undefined : beginRequest(parts.context.telemetry.tracer, call, info);
    const seen: Seen = { call, info, warnings, startedMs, long, span, flow: undefined, faulty: undefined };
    let release: Release = () => {};
    const share = memory.share();
    try {
      const asked = asImpersonated(parts.authorizer, call);
      seen.flow = flow.classify(asked.user, info);
      if (info.resource) authorizeRequest(parts.authorizer, asked, info);
      const extension = parts.apiServices.find(call.path);
      const whole = extension === undefined ? await withBody(asked, info, share) : asked;
      seen.faulty = parts.faults.request(whole, info);
      if (seen.faulty !== undefined) await seen.faulty.before();
      if (long) flow.assertStream();
      // Streams other than watches need no seats, like in Kubernetes.
      if (!isStream) {
        const { user, query, signal } = asked;
        const seats = flow.admit(seen.flow, { user, info, query, signal });
        release = seats instanceof Promise ? await seats : seats;
      }
      const work = async () => {
        if (extension === undefined) return route(parts, whole, seen);
        if (!info.resource) authorizePath(parts, asked, info.path);
        return isAvailable(extension.apiService) ? relay(extension.server, asked, long) : unavailable();
      };
      const timeoutMs = long ? 0 : requestTimeout(call.query);
      const working = work();
      const answer = long
        ? await working
        : await within(world, timeoutMs, working).catch((error: unknown) => {
            // The response may still come.
            void working.then(({ body }) => discard(body)).catch(() => undefined);
            throw error;
          });
      const { body, upgrade } = answer;
      if (!(body instanceof Uint8Array) && answer.finite === true && call.method !== 'HEAD') {
        const kept = release;
        release = () => {};
        const until = { release: kept, signal: call.signal, timeoutMs };
        return finish(parts, seen, { ...answer, body: keptUntilRead(world, body, until) });
      }
      return finish(parts, seen, {
        ...answer,
        ...(body instanceof Uint8Array ? {} : { body: held(body, () => flow.hold()) }),
        ...(upgrade === undefined ? {} : { upgrade: heldUpgrade(upgrade, flow.hold()) }),
      });
    } catch (error) {
      return finish(parts, seen, failure(parts, call, error));
    } finally {
      release();
      share.release();
    }
  };
}

/** Limit for reviews, which all authenticated users may send: parsing a megabyte of YAML takes a second. */
const reviewBytesMax = 256 * 1024;

/**
 * Reads the body after authorization and before flow control: slow senders occupy no seat, and
 * unauthorized bodies are not read.
 */
async function withBody(call: ApiCall, info: RequestInfo, share: BodyShare): Promise<ApiCall> {
  // Proxied programs get the body as a stream.
  if (!info.resource || info.subresource === 'proxy') return call;
  const isReview = info.kind !== undefined && reviewKinds.includes(info.kind);
  const bytesMax = isReview ? reviewBytesMax : bodyBytesMax;
  if (call.body.byteLength > bytesMax) throw statusErrors.tooLarge(bytesMax);
  share.take(call.body.byteLength);
  return call.readBody === undefined ? call : { ...call, body: await call.readBody(bytesMax, share) };
}

/** Passes the request to its endpoint, by kind, subresource and verb. */
async function route(
  parts: HandlerParts,
  call: ApiCall,
  { info, warnings, faulty }: Seen,
): Promise<ApiReply> {
  const warn = (text: string) => void warnings.push(text);
  if (!info.resource) return nonResource(parts, call, info.path);
  const metricsReply = await parts.usage.answer(parts.registry, call, info);
  if (metricsReply !== undefined) return metricsReply;
  const kind = info.kind ?? (await parts.custom.find(info.group, info.version, info.resourceName));
  // Cluster-scoped objects are not served at paths with a namespace. Otherwise, roles of that namespace
  // could grant access to them.
  if (kind === undefined || (!kind.namespaced && info.namespace !== '')) return notServed(call);
  if (kind.deprecation !== undefined) warn(kind.deprecation);
  const isRequest =
    reviewKinds.includes(kind) || kind === bindingKind || requestSubresources.includes(info.subresource);
  const form = streamed.includes(info.subresource)
    ? jsonForm
    : acceptedForm(call.headers.accept, kind, !isRequest);
  if (info.subresource === '') checkTarget(kind, info);
  if (reviewKinds.includes(kind)) return review(parts, kind, call, form);
  if (kind === componentStatusKind) {
    const { context, registry } = parts;
    return componentStatuses({ world: context.world, storage: registry.storage }, call, info, form);
  }
  const { namespace, name, subresource } = info;
  const scope = requestScope(parts, call, info, warn);
  const { world } = parts.context;
  const request: ObjectCall = {
    world,
    registry: parts.registry,
    call,
    scope,
    kind,
    namespace,
    name,
    subresource,
    form,
  };
  if (subresource !== '') return subresourceCall(parts, request, info.verb);
  switch (info.verb) {
    case 'list':
      return list({ storage: parts.registry.storage, kind, namespace, call, form, warn, stale: faulty });
    case 'watch': {
      const sent = (of: KindInfo) => parts.apiMetrics.watchEvent(of);
      const { tracer } = parts.context.telemetry;
      const openGate: WatchParts['openGate'] = (outlet) =>
        parts.faults.watch(call, info, faulty?.request, outlet);
      const watching = { world, storage: parts.registry.storage, sent, tracer, openGate, stale: faulty };
      return watch(watching, kind, { namespace, name }, call, form);
    }
    case 'get':
      return getObject(request);
    case 'create':
      if (kind.namespaced && namespace === '')
        throw statusErrors.badRequest('an empty namespace may not be set during creation');
      if (kind === bindingKind) return createBinding(request);
      parts.custom.assertCreatable(kind);
      return createObject(request);
    case 'update':
      return updateObject(request);
    case 'patch':
      return patchObject(request);
    case 'delete':
      return deleteObject(request);
    case 'deletecollection':
      return deleteCollection(request);
    default:
      throw statusErrors.methodNotAllowed(kind, info.verb);
  }
}

/**
 * Verbs of collections take no name, and verbs of objects need one. Deletecollection needs a
 * namespace if the kind has one.
 */
function checkTarget(kind: KindInfo, { verb, name, namespace }: RequestInfo & { resource: true }): void {
  const ofCollection = verb === 'create' || verb === 'deletecollection' || verb === 'list';
  const misplaced = verb !== 'watch' && ofCollection !== (name === '');
  const tooWide = verb === 'deletecollection' && kind.namespaced && namespace === '';
  if (misplaced || tooWide || !kind.verbs.includes(verb)) throw statusErrors.methodNotAllowed(kind, verb);
}

async function subresourceCall(parts: HandlerParts, request: ObjectCall, verb: string): Promise<ApiReply> {
  const { kind, subresource } = request;
  const known = kind.subresources.find((candidate) => candidate.name === subresource);
  if (known === undefined) return notServed(request.call);
  // A proxied program decides about methods that are no verbs, such as OPTIONS.
  if (!known.verbs.includes(verb) && subresource !== 'proxy') throw statusErrors.methodNotAllowed(kind, verb);
  const options = connectOptions(request);
  if (options !== undefined) await parts.registry.connect(request.scope, request, known, options);
  switch (subresource) {
    case 'status':
    case 'finalize':
    case 'approval':
    case 'ephemeralcontainers':
    case 'resize':
      return verb === 'get'
        ? getObject(request)
        : verb === 'patch'
          ? patchObject(request)
          : updateObject(request);
    case 'scale': {
      const paths = parts.custom.scalePaths(kind);
      if (paths !== undefined) return customScale(request, paths);
      return verb === 'get' ? getScale(request) : writeScale(request);
    }
    case 'token':
      return createToken(request, parts.tokens, parts.authorizer);
    case 'binding':
      return createBinding(request);
    case 'eviction':
      return evictPod(request);
    case 'log':
      return kind === podKind ? podLog(request, parts.context, parts.tls) : notServed(request.call);
    case 'exec':
    case 'attach':
      return podCommand(request, parts.context, parts.tls);
    case 'proxy':
      return proxy(request, parts.context, parts.tls);
    case 'portforward':
      return podPortForward(request, parts.context, parts.tls);
    default:
      return notServed(request.call);
  }
}

function authorizePath(parts: HandlerParts, { user, method }: ApiCall, path: string): void {
  const verb = method.toLowerCase();
  const { allowed, reason } = parts.authorizer.authorize(user, { verb, path });
  // Health checks are answered even before the roles have been read.
  if (allowed || isHealth({ resource: false, verb, path })) return;
  const why = `User "${user.name}" cannot ${verb} path "${path}"`;
  throw pathForbidden(`${why}${reason === '' ? '' : `: ${reason}`}`);
}

async function nonResource(parts: HandlerParts, call: ApiCall, path: string): Promise<ApiReply> {
  authorizePath(parts, call, path);
  const { custom, apiServices } = parts;
  const turn = parts.registry.storage.beginWork();
  const answer =
    health(parts.health, call, path) ??
    discovery(call, path, apiServices.discovered([...custom.groupVersions(), metricsGroupVersion])) ??
    (await openApi(call, path, turn, () => documentsWith(apiServices.documents(custom.documents()))));
  if (answer !== undefined) return answer;
  const keys = tokenKeys(parts, path);
  if (keys !== undefined) return keys;
  if (path === '/version' || path === '/version/') return reply(call, 200, parts.version, jsonForm);
  if (path === '/metrics')
    return textReply(200, parts.metrics.text(), {
      'content-type': 'text/plain; version=0.0.4; charset=utf-8',
    });
  if (path === '/') return reply(call, 200, { paths: rootPaths(parts.health) }, jsonForm);
  return notServed(call);
}

/** The paths that `kubectl get --raw /` shows. */
function rootPaths({ live, ready }: HealthChecks): string[] {
  const groups = groupVersions().flatMap(({ group, version }) =>
    group === '' ? ['/api', `/api/${version}`] : ['/apis', `/apis/${group}`, `/apis/${group}/${version}`],
  );
  const checks = [
    ...live.flatMap(({ name }) => [`/healthz/${name}`, `/livez/${name}`]),
    ...ready.map(({ name }) => `/readyz/${name}`),
  ];
  const others = [
    ...['/.well-known/openid-configuration', '/healthz', '/livez', '/metrics', '/openapi/v2', '/openapi/v3'],
    ...['/openid/v1/jwks', '/readyz', '/version'],
  ];
  return [...new Set([...groups, ...checks, ...others])].sort();
}

/** Serves the keys with which other programs verify tokens of service accounts (KEP-1393). */
function tokenKeys({ tokens, externalHost }: HandlerParts, path: string): ApiReply | undefined {
  const answer = (body: object, type: string): ApiReply => ({
    code: 200,
    headers: { 'content-type': type, 'cache-control': 'public, max-age=3600' },
    body: new TextEncoder().encode(JSON.stringify(body)),
  });
  if (path === '/.well-known/openid-configuration')
    return answer(tokens.openIdConfiguration(externalHost), 'application/json');
  if (path === '/openid/v1/jwks') return answer(tokens.jsonWebKeySet(), 'application/jwk-set+json');
  return undefined;
}

/** Returns the error for a path that does not belong to a resource, such as /metrics. */
function pathForbidden(why: string): ApiError {
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message: `forbidden: ${why}`,
    reason: 'Forbidden',
    details: {},
    code: 403,
  });
}

function notServed(call: ApiCall): ApiReply {
  const isResource = /^\/apis?\//.test(call.path);
  if (!isResource) return textReply(404, '404 page not found\n');
  const status = {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message: 'the server could not find the requested resource',
    reason: 'NotFound',
    details: {},
    code: 404,
  };
  return reply(call, 404, status, jsonForm);
}

function requestScope(
  parts: HandlerParts,
  call: ApiCall,
  request: RequestInfo & { readonly resource: true },
  warn: (text: string) => void,
): RequestScope {
  checkWriteOptions(call);
  const dryRun = call.query.dryRun ?? [];
  const { fieldManager: [sentManager] = [], fieldValidation: [fieldValidation] = [] } = call.query;
  return {
    world: parts.context.world,
    user: call.user,
    request,
    trace: call.trace,
    tracer: parts.context.telemetry.tracer,
    annotation: annotationOf(call),
    fieldManager: managerOf(call),
    dryRun: dryRun.length > 0,
    sentOptions: {
      ...(sentManager === undefined ? {} : { fieldManager: sentManager }),
      ...(fieldValidation === undefined ? {} : { fieldValidation }),
    },
    signal: call.signal,
    warn,
  };
}

function failure(parts: HandlerParts, call: ApiCall, thrown: unknown): ApiReply {
  const error = asStatus(thrown);
  if (!(error instanceof ApiError)) {
    parts.log.error({ error, method: call.method, path: call.path, trace: call.trace }, 'request failed');
    return failure(
      parts,
      call,
      statusErrors.internal(error instanceof Error ? error.message : String(error)),
    );
  }
  const seconds = error.status.details?.retryAfterSeconds;
  return reply(
    call,
    error.code,
    error.status,
    errorForm(call.headers.accept),
    seconds === undefined || seconds === 0 ? {} : { 'retry-after': String(seconds) },
  );
}

interface Seen {
  readonly call: ApiCall;
  readonly info: RequestInfo;
  readonly warnings: string[];
  readonly startedMs: number;
  readonly long: boolean;
  readonly span: Span | undefined;
  /** Undefined until the user is known. */
  flow: Flow | undefined;
  /** Undefined without faults and observers. */
  faulty: FaultyRequest | undefined;
}

function finish(parts: HandlerParts, seen: Seen, answer: ApiReply): ApiReply | Promise<ApiReply> {
  const { call, info, warnings, startedMs, long } = seen;
  const { world } = parts.context;
  endRequest(seen.span, answer);
  parts.apiMetrics.request(info, {
    code: answer.code,
    seconds: (world.clock.monotonicMs() - startedMs) / 1000,
    long,
    apply: call.headers['content-type']?.startsWith('application/apply-patch') === true,
    dryRun: call.query.dryRun !== undefined,
  });
  const headers: Record<string, string> = {
    'audit-id': traceIdOf(call.trace) ?? newTraceparent(world.random).slice(3, 35),
    'cache-control': 'no-cache, private',
    traceparent: call.trace,
    ...seen.flow?.headers,
    ...answer.headers,
  };
  const warning = warningHeader(warnings);
  if (warning !== undefined) headers.warning = warning;
  const complete = { ...answer, headers };
  return seen.faulty?.after(complete) ?? complete;
}
