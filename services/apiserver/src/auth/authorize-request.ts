import {
  ApiError,
  type FieldRequirement,
  parseFieldSelector,
  parseLabelSelector,
  statusErrors,
} from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { Query, RequestInfo, ResourceInfo } from '../request/request-info.js';
import type { Annotate } from '../request/scope.js';
import type { Attributes, Decision, ResourceAttributes } from './attributes.js';
import type { Authorizer } from './authorize.js';

const commandSubresources = ['exec', 'attach', 'portforward'];
const collectionVerbs = ['list', 'watch', 'deletecollection'];

/** Throws Forbidden (403) unless the user may make this request. */
export function authorizeRequest(
  authorizer: Authorizer,
  { user, query }: ApiCall,
  info: ResourceInfo,
  annotate?: Annotate,
): void {
  let attributes = resourceAttributes(query, info);
  let decision = authorizer.authorize(user, attributes);
  // A WebSocket request is a GET but runs a command, so the `get` permission alone is not enough.
  if (decision.allowed && info.verb === 'get' && commandSubresources.includes(info.subresource)) {
    attributes = { ...attributes, verb: 'create' };
    decision = authorizer.authorize(user, attributes);
  }
  annotateDecision(annotate, decision);
  if (decision.allowed) return;
  const { verb, group, resource, subresource, namespace, name } = attributes;
  const resourcePath = subresource === '' ? resource : `${resource}/${subresource}`;
  const scopeText = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const why = `User "${user.name}" cannot ${verb} resource "${resourcePath}" in API group "${group}" ${scopeText}`;
  throw statusErrors.forbidden(
    { group, resource },
    name,
    decision.reason === '' ? why : `${why}: ${decision.reason}`,
  );
}

export function annotateDecision(annotate: Annotate | undefined, { allowed, reason }: Decision): void {
  annotate?.('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid');
  annotate?.('authorization.k8s.io/reason', reason);
}

export function attributesOf(query: Query, info: RequestInfo): Attributes {
  return info.resource ? resourceAttributes(query, info) : { verb: info.verb, path: info.path };
}

function resourceAttributes(query: Query, info: ResourceInfo): ResourceAttributes {
  const { group, resourceName: resource, subresource, name, verb } = info;
  const hasSelectors = collectionVerbs.includes(verb) && info.hasWatchPrefix !== true;
  const fieldSelector = hasSelectors ? (tryParse(parseFieldSelector, query.fieldSelector?.[0]) ?? []) : [];
  const selectedName = verb === 'deletecollection' ? '' : selectedNameOf(query, fieldSelector);
  const namespace = resource === 'namespaces' && name !== '' ? name : info.namespace;
  return { verb, group, resource, subresource, namespace, name: name || selectedName, fieldSelector };
}

/**
 * A list or watch that selects one name is authorized like a request for the object of that name, provided
 * that the name could be part of a path and that the other list options are well-formed.
 */
function selectedNameOf(query: Query, fieldSelector: readonly FieldRequirement[]): string {
  const name = fieldSelector.find(({ field, equal }) => field === 'metadata.name' && equal)?.value;
  if (name === undefined || /^\.\.?$|[/%]/.test(name)) return '';
  const isWellFormed =
    [query.limit, query.timeoutSeconds].every((values) => /^[+-]?\d+$/.test(values?.[0] || '0')) &&
    tryParse(parseLabelSelector, query.labelSelector?.[0]) !== undefined;
  return isWellFormed ? name : '';
}

/** Returns undefined for a malformed selector. The endpoint rejects it later. */
function tryParse<T>(parse: (text: string) => T, text = ''): T | undefined {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}
