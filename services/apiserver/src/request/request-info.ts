import { findResource, type KindInfo } from '@kubelab/api';

export type Method = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'OPTIONS';

/** The parts of a URL, like Kubernetes' RequestInfo. */
export type RequestInfo =
  | {
      /** True if the path names an API resource, like Kubernetes' IsResourceRequest. */
      readonly resource: true;
      /** Kubernetes' verb: get, list, watch, create, update, patch, delete, deletecollection. */
      readonly verb: string;
      readonly group: string;
      readonly version: string;
      /** The plural resource type from the URL, such as `pods`. That resource type may not exist. */
      readonly resourceName: string;
      readonly kind: KindInfo | undefined;
      readonly namespace: string;
      readonly name: string;
      readonly subresource: string;
      /** The path after the subresource, as in `/proxy/...`. */
      readonly rest: string;
      /** Whether the path has the deprecated form `/api/v1/watch/pods`. */
      readonly hasWatchPrefix?: boolean;
    }
  | { readonly resource: false; readonly verb: string; readonly path: string };

export type ResourceInfo = RequestInfo & { readonly resource: true };

const collectionVerbs: Readonly<Record<Method, string>> = {
  GET: 'list',
  HEAD: 'list',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'deletecollection',
  // Kubernetes has no verb for OPTIONS, so only rules for all verbs allow it. The target of a proxy request
  // may support the method.
  OPTIONS: '',
};
const objectVerbs: Readonly<Record<Method, string>> = {
  ...collectionVerbs,
  GET: 'get',
  HEAD: 'get',
  DELETE: 'delete',
};

export type Query = Readonly<Record<string, readonly string[]>>;

/**
 * Boolean parameters are true if present, unless their value is `0` or `false` in any
 * letter case (runtime/conversion.go).
 */
export function readBoolean(query: Query, name: string): boolean {
  const text = query[name]?.[0];
  return text !== undefined && text.toLowerCase() !== 'false' && text !== '0';
}

/**
 * Formats a query string with its leading question mark. Returns an empty string if there are no parameters.
 */
export function queryStringOf(query: Query): string {
  const parameters = new URLSearchParams();
  for (const [key, values] of Object.entries(query))
    for (const value of values) parameters.append(key, value);
  // Use %20, because some programs do not decode a plus sign as a space.
  const text = parameters.toString().replaceAll('+', '%20');
  return text === '' ? '' : `?${text}`;
}

/** Parses paths such as `/apis/apps/v1/namespaces/default/deployments/web/scale`. */
export function parseRequestInfo(method: Method, path: string, query: Query): RequestInfo {
  const parts = path
    .split('/')
    .filter((part) => part !== '')
    .map(decodePart);
  const isCore = parts[0] === 'api' && parts.length >= 3;
  const isNamedGroup = parts[0] === 'apis' && parts.length >= 4;
  if (!isCore && !isNamedGroup) return { resource: false, verb: method.toLowerCase(), path };
  const [group = '', version = ''] = isCore ? ['', parts[1]] : [parts[1], parts[2]];
  let rest = parts.slice(isCore ? 2 : 3);
  const hasWatchPrefix = rest[0] === 'watch';
  if (hasWatchPrefix) rest = rest.slice(1);
  let namespace = '';
  if (rest[0] === 'namespaces' && rest.length > 2 && !['finalize', 'status'].includes(rest[2] ?? '')) {
    namespace = rest[1] ?? '';
    rest = rest.slice(2);
  }
  const [resourceName = '', name = '', subresource = '', ...trailingParts] = rest;
  const wantsWatch = hasWatchPrefix || (name === '' && readBoolean(query, 'watch'));
  const verb = (name === '' ? collectionVerbs : objectVerbs)[method];
  return {
    resource: true,
    verb: wantsWatch && (method === 'GET' || method === 'HEAD') ? 'watch' : verb,
    group,
    version,
    resourceName,
    kind: findResource(group, version, resourceName),
    namespace,
    name,
    subresource,
    rest: trailingParts.join('/'),
    hasWatchPrefix,
  };
}

/**
 * Splits the path of a proxy subresource request: `rest` is the path that is sent to the target. Counts
 * segments instead of searching for `proxy`, because a namespace, pod or node may have that name.
 */
export function splitProxyPath(
  path: string,
  { namespaced }: Pick<KindInfo, 'namespaced'>,
): { readonly prefix: string; readonly rest: string } {
  // api, v1, namespaces, NAMESPACE, pods, NAME, proxy; or api, v1, nodes, NAME, proxy
  const [prefix = ''] = (namespaced ? /^(\/+[^/]+){7}/ : /^(\/+[^/]+){5}/).exec(path) ?? [];
  return { prefix, rest: path.slice(prefix.length) };
}

function decodePart(part: string): string {
  if (!part.includes('%')) return part;
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // Not percent-encoded: used unchanged.
  }
}
