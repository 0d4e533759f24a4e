import { parseFieldSelector, statusErrors } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { ResourceInfo } from '../request/request-info.js';
import type { Authorizer } from './authorize.js';

const commandSubresources = ['exec', 'attach', 'portforward'];

/** Throws Forbidden (403) unless the user may make this request. */
export function authorizeRequest(authorizer: Authorizer, call: ApiCall, info: ResourceInfo): void {
  authorizeVerb(authorizer, call, info);
  // A WebSocket request is a GET but runs a command, so the right to `get` alone is not enough.
  if (info.verb === 'get' && commandSubresources.includes(info.subresource))
    authorizeVerb(authorizer, call, { ...info, verb: 'create' });
}

function authorizeVerb(authorizer: Authorizer, call: ApiCall, info: ResourceInfo): void {
  const { group, resourceName: resource, subresource, name, verb } = info;
  // A collection request that selects one name is authorized like a request for the object of that name.
  const selected = ['list', 'watch', 'deletecollection'].includes(verb)
    ? parseFieldSelector(call.query.fieldSelector?.[0] ?? '')
    : [];
  const byName =
    selected.find((requirement) => requirement.field === 'metadata.name' && requirement.equal)?.value ?? '';
  const namespace = resource === 'namespaces' && name !== '' ? name : info.namespace;
  const object = name === '' ? byName : name;
  const attributes = { verb, group, resource, subresource, namespace, name: object, fieldSelector: selected };
  const { allowed, reason } = authorizer.authorize(call.user, attributes);
  if (allowed) return;
  const full = subresource === '' ? resource : `${resource}/${subresource}`;
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const why = `User "${call.user.name}" cannot ${verb} resource "${full}" in API group "${group}" ${where}`;
  throw statusErrors.forbidden({ group, resource }, object, `${why}${reason === '' ? '' : `: ${reason}`}`);
}
