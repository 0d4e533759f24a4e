import { statusErrors } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { UserInfo } from '../request/scope.js';
import { anonymous } from './authenticate.js';
import type { Authorizer } from './authorize.js';

const extraPrefix = 'impersonate-extra-';

/**
 * Returns the call with the user that its Impersonate-* headers name.
 * The caller needs the verb `impersonate` for each part of that identity
 * (https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation).
 * Throws Forbidden (403).
 */
export function asImpersonated(authorizer: Authorizer, call: ApiCall): ApiCall {
  if (!Object.keys(call.headers).some((header) => header.startsWith('impersonate-'))) return call;
  const { user } = call;
  const [name = ''] = valuesOf(call, 'impersonate-user');
  const groups = valuesOf(call, 'impersonate-group');
  const [uid = ''] = valuesOf(call, 'impersonate-uid');
  const extra = extraOf(call);
  if (name === '') {
    if (groups.length > 0 || uid !== '' || Object.keys(extra).length > 0)
      throw statusErrors.badRequest('impersonation of groups, uid or extra without impersonating a user');
    return call;
  }
  const account = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(name);
  const [, namespace = '', accountName = ''] = account ?? [];
  const ask = (what: Wanted) => assertMay(authorizer, user, what);
  if (account === null) ask({ resource: 'users', name });
  else ask({ resource: 'serviceaccounts', namespace, name: accountName });
  for (const group of groups) ask({ resource: 'groups', name: group });
  const group = 'authentication.k8s.io';
  if (uid !== '') ask({ group, resource: 'uids', name: uid });
  for (const [key, values] of Object.entries(extra))
    for (const value of values) ask({ group, resource: 'userextras', subresource: key, name: value });
  const implied =
    account !== null && groups.length === 0
      ? ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
      : groups;
  const as: UserInfo = {
    name,
    groups: withAuthentication(name, implied),
    ...(uid === '' ? {} : { uid }),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
  return { ...call, user: as };
}

interface Wanted {
  readonly group?: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name: string;
}

function assertMay(authorizer: Authorizer, user: UserInfo, wanted: Wanted): void {
  const { group = '', resource, subresource = '', namespace = '', name } = wanted;
  const asked = { verb: 'impersonate', group, resource, subresource, namespace, name };
  const { allowed, reason } = authorizer.authorize(user, asked);
  if (allowed) return;
  const full = subresource === '' ? resource : `${resource}/${subresource}`;
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const why = `User "${user.name}" cannot impersonate resource "${full}" in API group "${group}" ${where}`;
  throw statusErrors.forbidden({ group, resource }, name, `${why}${reason === '' ? '' : `: ${reason}`}`);
}

/** Adds the group for authenticated or anonymous users, unless the headers contain one of them. */
function withAuthentication(name: string, groups: readonly string[]): string[] {
  const own = name === anonymous.name ? 'system:unauthenticated' : 'system:authenticated';
  const hasAuthenticationGroup =
    groups.includes('system:authenticated') || groups.includes('system:unauthenticated');
  return hasAuthenticationGroup ? [...groups] : [...groups, own];
}

/** Each header contains one value, which may include commas: `cn=admins,ou=groups` is one group. */
function valuesOf({ headers, repeated }: ApiCall, name: string): readonly string[] {
  const values = repeated?.[name] ?? (headers[name] === undefined ? [] : [headers[name]]);
  return values.filter((value) => value !== '');
}

/** Keys are percent-encoded, because header names are not case-sensitive and allow few characters. */
function extraOf(call: ApiCall): Record<string, string[]> {
  const names = Object.keys(call.headers).filter((name) => name.startsWith(extraPrefix));
  return Object.fromEntries(
    names.map((name) => [decoded(name.slice(extraPrefix.length)), [...valuesOf(call, name)]]),
  );
}

function decoded(key: string): string {
  try {
    return decodeURIComponent(key);
  } catch {
    throw statusErrors.badRequest(`the impersonated extra key "${key}" is not percent-encoded`);
  }
}
