/**
 * Reads Ingresses and HTTPRoutes into one form: the request that a user sends, and what the backend receives.
 * Every object passed in must have its namespace set.
 */
import type { Ingress, KubeObject } from '@kubelab/api';
import { listOf, valueAt } from '@kubelab/world/helpers';
import { type IngressRoute, ingressRoutes } from '../install/ingress.js';
import { hasPort, type ServedPort } from './ports.js';

export interface Route {
  /** Absent for an HTTPRoute. */
  readonly ingress?: Ingress;
  readonly host: string | undefined;
  /** For a regular expression, its literal prefix. */
  readonly path: string;
  readonly isExact: boolean;
  /** What `path` is rewritten to. */
  readonly backendPath: string;
  /** Undefined if the route matches only methods that write, or needs a value that cannot be derived. */
  readonly request: RouteRequest | undefined;
  /** The backend's protocol, if the route states it. */
  readonly scheme?: string | undefined;
  readonly service: string;
  readonly namespace: string | undefined;
  readonly port: string | undefined;
}

interface RouteRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Empty, or starts with `?`. */
  readonly query: string;
  /** Whether only requests with certain headers or parameters take the route. */
  readonly isConditional: boolean;
}

const backendSchemes = new Map([
  ['HTTPS', 'https'],
  ['GRPC', 'grpc'],
  ['GRPCS', 'tcp'],
  ['FCGI', 'tcp'],
]);

export function findRoutes(objects: readonly KubeObject[]): Route[] {
  return [
    ...ingressRoutes(objects).map(fromIngress),
    ...objects.filter(({ kind }) => kind === 'HTTPRoute').flatMap((route) => fromHttpRoute(route, objects)),
  ];
}

export function leadsTo(route: Route, { service: { metadata }, port }: ServedPort): boolean {
  return (
    route.service === metadata.name &&
    route.namespace === metadata.namespace &&
    (route.port === undefined || hasPort(port, route.port))
  );
}

/** If `/api` is rewritten to `/`, then `/api/items` becomes `/items`. */
export function rewritePath({ path, backendPath }: Route, requested: string): string {
  if (path === backendPath || !requested.startsWith(path)) return requested;
  const rest = requested.slice(path.length);
  return /^(\?|$)/.test(rest)
    ? backendPath + rest
    : backendPath.replace(/\/?$/, '/') + rest.replace(/^\//, '');
}

function literalPrefix(pattern: string): string {
  return pattern.replace(/\.?[(*?[$+{\\|].*/, '').replace(/^\^?\/?/, '/');
}

function fromIngress(route: IngressRoute): Route {
  const { annotations, namespace } = route.ingress.metadata;
  const annotation = (pattern: RegExp): string | undefined =>
    Object.entries(annotations ?? {}).find(([key]) => pattern.test(key))?.[1];
  const path = literalPrefix(route.path);
  const target = annotation(/\/rewrite-target$/);
  const isStripped =
    (annotation(/rewrite(?!-log)|strip/) ?? 'false') !== 'false' ||
    /strip/.test(annotation(/\.middlewares$/) ?? '');
  const defaultPath = isStripped ? '/' : path;
  return {
    ...route,
    namespace,
    path,
    // Capture groups start after the literal prefix, so they are empty for the prefix itself.
    backendPath: target?.startsWith('/') ? target.replace(/\$\d/g, '').replace(/\/+/g, '/') : defaultPath,
    request: { method: 'GET', headers: {}, query: '', isConditional: annotation(/\/canary$/) === 'true' },
    scheme: backendSchemes.get(annotation(/\/backend-protocol$/) ?? ''),
  };
}

function textAt(value: unknown, ...keys: string[]): string | undefined {
  const found = valueAt(value, ...keys);
  return typeof found === 'string' || typeof found === 'number' ? String(found) : undefined;
}

function listAt(value: unknown, ...keys: string[]): readonly unknown[] {
  return listOf(valueAt(value, ...keys));
}

/** In the Gateway API, an empty list of conditions matches everything. */
function orAny<T>(conditions: readonly T[]): readonly (T | undefined)[] {
  return conditions.length > 0 ? conditions : [undefined];
}

/** A route without hostnames inherits those of its Gateway's listeners. */
function hostsOf({ spec }: KubeObject, objects: readonly KubeObject[]): string[] {
  const hosts = listAt(spec, 'hostnames').map(String);
  if (hosts.length > 0) return hosts;
  return listAt(spec, 'parentRefs').flatMap((parent) =>
    objects
      .filter(({ kind, metadata }) => kind === 'Gateway' && metadata.name === textAt(parent, 'name'))
      .flatMap((gateway) => listAt(gateway, 'spec', 'listeners'))
      .filter((listener) => [undefined, textAt(listener, 'name')].includes(textAt(parent, 'sectionName')))
      .flatMap((listener) => textAt(listener, 'hostname') ?? []),
  );
}

function fromHttpRoute(route: KubeObject, objects: readonly KubeObject[]): Route[] {
  const routes = listAt(route, 'spec', 'rules').flatMap((rule) =>
    listAt(rule, 'backendRefs')
      .filter(
        (backend) => (textAt(backend, 'kind') ?? 'Service') === 'Service' && valueAt(backend, 'weight') !== 0,
      )
      .flatMap((backend) =>
        orAny(listAt(rule, 'matches')).map((match) => ({
          ...fromMatch(match, [...listAt(rule, 'filters'), ...listAt(backend, 'filters')]),
          service: textAt(backend, 'name') ?? '',
          namespace: textAt(backend, 'namespace') ?? route.metadata.namespace,
          port: textAt(backend, 'port'),
        })),
      ),
  );
  return orAny(hostsOf(route, objects)).flatMap((host) => routes.map((rest) => ({ host, ...rest })));
}

function fromMatch(
  match: unknown,
  filters: readonly unknown[],
): Pick<Route, 'path' | 'isExact' | 'backendPath' | 'request'> {
  const pairsOf = (items: readonly unknown[]): [string, string][] =>
    items.map((item) => [textAt(item, 'name') ?? '', textAt(item, 'value') ?? '']);
  const path = literalPrefix(textAt(match, 'path', 'value') ?? '/');
  const rewrite = filters.map((filter) => valueAt(filter, 'urlRewrite')).find(Boolean);
  const host = textAt(rewrite, 'hostname');
  const addedHeaders = filters.flatMap((filter) =>
    ['add', 'set'].flatMap((action) => listAt(filter, 'requestHeaderModifier', action)),
  );
  const headers = {
    ...Object.fromEntries(pairsOf([...listAt(match, 'headers'), ...addedHeaders])),
    ...(host && { Host: host }),
  };
  const query = new URLSearchParams(pairsOf(listAt(match, 'queryParams'))).toString();
  const method = textAt(match, 'method') ?? 'GET';
  const conditions = [...listAt(match, 'headers'), ...listAt(match, 'queryParams')];
  const canRequest =
    ['GET', 'HEAD'].includes(method) &&
    conditions.every((item) => textAt(item, 'type') !== 'RegularExpression');
  const replacement =
    textAt(rewrite, 'path', 'replaceFullPath') ?? textAt(rewrite, 'path', 'replacePrefixMatch');
  return {
    path,
    isExact: textAt(match, 'path', 'type') === 'Exact',
    backendPath: (replacement ?? path).replace(/^\/?/, '/'),
    request: canRequest
      ? { method, headers, query: query && `?${query}`, isConditional: conditions.length > 0 }
      : undefined,
  };
}
