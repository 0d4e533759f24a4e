import {
  hasFeature,
  statusErrors,
  type Versioned,
  validateDnsLabel,
  validateDnsSubdomain,
} from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { RequestInfo } from '../request/request-info.js';
import type { UserInfo } from '../request/scope.js';
import type { Attributes } from './attributes.js';
import { anonymousUser } from './authenticate.js';
import { type Authorizer, mastersGroup } from './authorize.js';
import { attributesOf } from './authorize-request.js';

const extraPrefix = 'impersonate-extra-';
const nodePrefix = 'system:node:';
const authenticationApiGroup = 'authentication.k8s.io';

/**
 * Returns the call with the user that its Impersonate-* headers name.
 * The caller needs the verb `impersonate` for each part of that identity
 * (https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation).
 * Alternatively, the caller may have the narrower verbs of constrained impersonation (see `isGranted`).
 * Throws Forbidden (403).
 */
export function applyImpersonation(
  cluster: Versioned,
  authorizer: Authorizer,
  call: ApiCall,
  info: RequestInfo,
): ApiCall {
  if (!Object.keys(call.headers).some((header) => header.startsWith('impersonate-'))) return call;
  const { user } = call;
  const [name = ''] = headerValues(call, 'impersonate-user');
  const groups = headerValues(call, 'impersonate-group');
  const [uid = ''] = headerValues(call, 'impersonate-uid');
  const extra = parseExtraHeaders(call);
  if (name === '') {
    if (groups.length > 0 || uid !== '' || Object.keys(extra).length > 0)
      throw statusErrors.badRequest('impersonation of groups, uid or extra without impersonating a user');
    return call;
  }
  const serviceAccount = parseServiceAccount(name);
  const subject = serviceAccount ?? { resource: 'users', name };
  const otherParts: IdentityPart[] = [
    ...groups.map((group) => ({ resource: 'groups', name: group })),
    ...Object.entries(extra).flatMap(([subresource, values]) =>
      values.map((value) => ({
        group: authenticationApiGroup,
        resource: 'userextras',
        subresource,
        name: value,
      })),
    ),
    ...(uid === '' ? [] : [{ group: authenticationApiGroup, resource: 'uids', name: uid }]),
  ];
  const isConstrained =
    hasFeature(cluster, 'ConstrainedImpersonation') &&
    !groups.includes(mastersGroup) &&
    applicableModes(user, subject, otherParts).some((mode) =>
      isGranted(authorizer, user, mode, attributesOf(call.query, info)),
    );
  if (!isConstrained)
    for (const part of [subject, ...otherParts]) assertMayImpersonate(authorizer, user, part);
  const effectiveGroups = [...groups];
  if (serviceAccount !== undefined && groups.length === 0)
    effectiveGroups.push('system:serviceaccounts', `system:serviceaccounts:${serviceAccount.namespace}`);
  if (isConstrained && name.startsWith(nodePrefix)) effectiveGroups.push('system:nodes');
  const impersonatedUser: UserInfo = {
    name,
    groups: withAuthenticationGroup(name, effectiveGroups),
    ...(uid === '' ? {} : { uid }),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
  return { ...call, user: impersonatedUser };
}

interface IdentityPart {
  readonly group?: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name: string;
}

/** A user name with an invalid namespace or account name belongs to an ordinary user. */
function parseServiceAccount(userName: string): IdentityPart | undefined {
  const [, namespace = '', name = ''] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(userName) ?? [];
  const isValid = validateDnsLabel(namespace).length === 0 && validateDnsSubdomain(name).length === 0;
  return isValid ? { resource: 'serviceaccounts', namespace, name } : undefined;
}

/** A mode of constrained impersonation (KEP-5284), with the parts of the identity that it must allow. */
type ImpersonationMode = readonly [name: string, parts: readonly IdentityPart[]];

function applicableModes(
  user: UserInfo,
  subject: IdentityPart,
  otherParts: readonly IdentityPart[],
): ImpersonationMode[] {
  const isNode = subject.name.startsWith(nodePrefix);
  if (subject.resource === 'users' && !isNode) return [['user-info', [subject, ...otherParts]]];
  // Nodes and service accounts have fixed groups.
  if (otherParts.length > 0) return [];
  if (!isNode) return [['serviceaccount', [subject]]];
  const name = subject.name.slice(nodePrefix.length);
  const modes: ImpersonationMode[] = [['arbitrary-node', [{ resource: 'nodes', name }]]];
  const isServiceAccount = user.name.startsWith('system:serviceaccount:');
  if (isServiceAccount && user.extra?.['authentication.kubernetes.io/node-name']?.join() === name)
    modes.push(['associated-node', [{ resource: 'nodes', name: '*' }]]);
  return modes;
}

/** The caller needs `impersonate:MODE` for the identity, and `impersonate-on:MODE:VERB` for the request. */
function isGranted(
  authorizer: Authorizer,
  user: UserInfo,
  [mode, parts]: ImpersonationMode,
  request: Attributes,
): boolean {
  const baseAttributes = {
    verb: `impersonate:${mode}`,
    group: authenticationApiGroup,
    subresource: '',
    namespace: '',
  };
  return (
    authorizer.allows(user, { ...request, verb: `impersonate-on:${mode}:${request.verb}` }) &&
    parts.every((part) => authorizer.allows(user, { ...baseAttributes, ...part }))
  );
}

function assertMayImpersonate(authorizer: Authorizer, user: UserInfo, part: IdentityPart): void {
  const { group = '', resource, subresource = '', namespace = '', name } = part;
  const attributes = { verb: 'impersonate', group, resource, subresource, namespace, name };
  const { allowed, reason } = authorizer.authorize(user, attributes);
  if (allowed) return;
  const resourcePath = subresource === '' ? resource : `${resource}/${subresource}`;
  const scopeText = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const why = `User "${user.name}" cannot impersonate resource "${resourcePath}" in API group "${group}" ${scopeText}`;
  throw statusErrors.forbidden({ group, resource }, name, `${why}${reason === '' ? '' : `: ${reason}`}`);
}

/** Adds the group for authenticated or anonymous users, unless `system:unauthenticated` is present. */
function withAuthenticationGroup(name: string, groups: readonly string[]): string[] {
  const impliedGroup = name === anonymousUser.name ? 'system:unauthenticated' : 'system:authenticated';
  const hasAuthenticationGroup = groups.includes(impliedGroup) || groups.includes('system:unauthenticated');
  return hasAuthenticationGroup ? [...groups] : [...groups, impliedGroup];
}

/** Each header contains one value, which may include commas: `cn=admins,ou=groups` is one group. */
function headerValues({ headers, repeated }: ApiCall, name: string): readonly string[] {
  const values = repeated?.[name] ?? (headers[name] === undefined ? [] : [headers[name]]);
  return values.filter((value) => value !== '');
}

/** Keys are percent-encoded, because header names are not case-sensitive and allow few characters. */
function parseExtraHeaders(call: ApiCall): Record<string, string[]> {
  const headerNames = Object.keys(call.headers).filter((name) => name.startsWith(extraPrefix));
  return Object.fromEntries(
    headerNames.map((name) => [
      decodeExtraKey(name.slice(extraPrefix.length)),
      [...headerValues(call, name)],
    ]),
  );
}

function decodeExtraKey(key: string): string {
  try {
    return decodeURIComponent(key);
  } catch {
    return key; // Like Kubernetes, use a malformed key unchanged.
  }
}
