import { ApiError, parseFieldSelector, statusErrors } from '@kubelab/api';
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
  const fieldSelector = collectionVerbs.includes(verb)
    ? parseSelectorOrEmpty(query.fieldSelector?.[0] ?? '')
    : [];
  // A list or watch that selects one name is authorized like a request for the object of that name.
  const nameRequirement = fieldSelector.find(({ field, equal }) => field === 'metadata.name' && equal);
  const selectedName = verb === 'deletecollection' ? '' : (nameRequirement?.value ?? '');
  const namespace = resource === 'namespaces' && name !== '' ? name : info.namespace;
  return { verb, group, resource, subresource, namespace, name: name || selectedName, fieldSelector };
}

/** Treats a malformed selector as empty. The endpoint rejects it later. */
function parseSelectorOrEmpty(text: string): ReturnType<typeof parseFieldSelector> {
  try {
    return parseFieldSelector(text);
  } catch (error) {
    if (error instanceof ApiError) return [];
    throw error;
  }
}
