import type { Attributes, ResourceAttributes } from '../auth/attributes.js';
import type { UserInfo } from '../request/scope.js';
import type { AuditRule, GroupResources } from './contract.js';

const isEmptyOrIncludes = (list: readonly string[], value: string) =>
  list.length === 0 || list.includes(value);

/**
 * Whether an audit policy rule applies to a request. `user` is the authenticated user, and not an
 * impersonated one.
 */
export function matchesRule(rule: AuditRule, user: UserInfo | undefined, request: Attributes): boolean {
  const { userGroups, namespaces, resources, nonResourceURLs } = rule;
  if (!isEmptyOrIncludes(rule.users, user?.name ?? '') || !isEmptyOrIncludes(rule.verbs, request.verb))
    return false;
  if (userGroups.length > 0 && !userGroups.some((group) => user?.groups.includes(group))) return false;
  if (nonResourceURLs.length > 0)
    return 'path' in request && nonResourceURLs.some((url) => matchesPath(url, request.path));
  if (namespaces.length + resources.length === 0) return true;
  if ('path' in request || !isEmptyOrIncludes(namespaces, request.namespace)) return false;
  return resources.length === 0 || resources.some((group) => matchesResource(group, request));
}

function matchesPath(url: string, path: string): boolean {
  return url.endsWith('*') ? path.startsWith(url.slice(0, -1)) : path === url;
}

function matchesResource(
  { group, resources, resourceNames }: GroupResources,
  request: ResourceAttributes,
): boolean {
  if ((group !== '*' && group !== request.group) || !isEmptyOrIncludes(resourceNames, request.name))
    return false;
  const { resource, subresource } = request;
  const specificPatterns =
    subresource === '' ? [resource] : [`${resource}/${subresource}`, `*/${subresource}`];
  return ['*', `${resource}/*`, ...specificPatterns].some((name) => isEmptyOrIncludes(resources, name));
}
