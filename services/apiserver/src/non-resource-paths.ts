import { ApiError, groupVersions } from '@kubelab/api';
import { annotateDecision } from './auth/authorize-request.js';
import { serveDiscovery } from './endpoints/discovery.js';
import { encodingContext } from './endpoints/list.js';
import { serveHealth } from './endpoints/monitoring/health.js';
import { jsonForm, reply, textReply } from './endpoints/negotiate.js';
import { notFoundReply } from './endpoints/not-served.js';
import { serveOpenApi } from './endpoints/openapi.js';
import type { HandlerDependencies } from './handler-dependencies.js';
import { combineDocuments } from './openapi/documents.js';
import type { ApiCall, ApiReply } from './request/contract.js';
import type { Annotate } from './request/scope.js';
import { TimeSlice } from './storage/time-slice.js';

/** Throws Forbidden (403) if the user may not use a path that belongs to no resource. */
export function authorizePath(
  dependencies: HandlerDependencies,
  { user, method }: ApiCall,
  path: string,
  annotate: Annotate | undefined,
): void {
  const verb = method.toLowerCase();
  const { allowed, reason } = dependencies.authorizer.authorize(user, { verb, path });
  // The public health checks are served even before the roles have been read.
  const isServed = allowed || (verb === 'get' && /^\/(healthz|livez|readyz)$/.test(path));
  annotateDecision(annotate, { allowed: isServed, reason });
  if (isServed) return;
  const why = `User "${user.name}" cannot ${verb} path "${path}"`;
  throw pathForbidden(`${why}${reason === '' ? '' : `: ${reason}`}`);
}

/** Serves health checks, discovery, OpenAPI, token keys, the version and metrics. */
export async function serveNonResource(
  dependencies: HandlerDependencies,
  call: ApiCall,
  path: string,
): Promise<ApiReply> {
  const { customResources, apiServices } = dependencies;
  const { world } = dependencies.context;
  // Yields to the event loop only when the time slice is used up. The OpenAPI documents are built in hundreds
  // of steps, and on a busy server, yielding after each step would add up to a minute.
  const timeSlice = new TimeSlice(encodingContext(dependencies.apiObjects.storage));
  const yieldIfDue = async () => {
    if (timeSlice.isUsedUp) await timeSlice.pause();
  };
  // An installed metrics-server replaces all built-in versions of metrics.k8s.io, even if it serves only one
  // version.
  const metricsVersions = apiServices.find('/apis/metrics.k8s.io/v1beta1')
    ? []
    : dependencies.metricsApi.groupVersions;
  const response =
    serveHealth(dependencies.health, call, path) ??
    serveDiscovery(
      call,
      path,
      apiServices.discoveryVersions([...customResources.discoveryVersions(), ...metricsVersions]),
    ) ??
    (await serveOpenApi(call, path, yieldIfDue, () =>
      combineDocuments(world, apiServices.mergeDocuments(customResources.documents())),
    ));
  if (response !== undefined) return response;
  const keysReply = tokenKeysReply(dependencies, call, path);
  if (keysReply !== undefined) return keysReply;
  // These handlers serve /version, /statusz and /flagz.
  const handler = dependencies.infoEndpoints.get(path.replace(/\/$/, ''));
  if (handler !== undefined) return handler(call);
  if (path === '/metrics') {
    await dependencies.requestMetrics.measureStore(dependencies.apiObjects.storage.store);
    return textReply(200, dependencies.metrics.text(), {
      'content-type': 'text/plain; version=0.0.4; charset=utf-8',
    });
  }
  if (path === '/') return reply(call, 200, { paths: rootPaths(dependencies) }, jsonForm);
  return notFoundReply(world, call);
}

/** The paths that `kubectl get --raw /` shows. */
function rootPaths({
  health: { liveness, readiness },
  infoEndpoints,
  context,
}: HandlerDependencies): string[] {
  const groupPaths = groupVersions(context.world).flatMap(({ group, version }) =>
    group === '' ? ['/api', `/api/${version}`] : ['/apis', `/apis/${group}`, `/apis/${group}/${version}`],
  );
  const checkPaths = [
    ...liveness.flatMap(({ name }) => [`/healthz/${name}`, `/livez/${name}`]),
    ...readiness.map(({ name }) => `/readyz/${name}`),
  ];
  const otherPaths = [
    '/.well-known/openid-configuration',
    '/healthz',
    '/livez',
    '/metrics',
    '/openapi/v2',
    '/openapi/v3',
    '/openid/v1/jwks',
    '/readyz',
    ...infoEndpoints.keys(),
  ];
  return [...new Set([...groupPaths, ...checkPaths, ...otherPaths])].sort();
}

/** Serves the keys with which other programs verify tokens of service accounts (KEP-1393). */
function tokenKeysReply(
  { tokens, externalHost }: HandlerDependencies,
  call: ApiCall,
  path: string,
): ApiReply | undefined {
  const toResponse = (body: object, type: string): ApiReply => ({
    code: 200,
    headers: { 'content-type': type, 'cache-control': 'public, max-age=3600' },
    body: new TextEncoder().encode(JSON.stringify(body)),
  });
  if (path === '/.well-known/openid-configuration') {
    // Pods cannot reach an advertised loopback address, and the host may not reach a container's address.
    // Every client can reach the address that it used for this request.
    const { host = '' } = call.headers;
    const keysHost = /^[\w.:[\]-]+$/.test(host) ? host : externalHost;
    return toResponse(tokens.openIdConfiguration(keysHost), 'application/json');
  }
  if (path === '/openid/v1/jwks') return toResponse(tokens.jsonWebKeySet(), 'application/jwk-set+json');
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
