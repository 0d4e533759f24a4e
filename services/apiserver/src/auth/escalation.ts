import {
  type ClusterRole,
  type ClusterRoleBinding,
  deepEqual,
  type KindInfo,
  type KubeObject,
  type PolicyRule,
  roleBindingKind,
  statusErrors,
} from '@kubelab/api';
import type { RequestScope, UserInfo } from '../request/scope.js';
import { type Authorizer, mastersGroup } from './authorize.js';
import { grantsPermissions } from './rbac.js';

const rbacGroup = 'rbac.authorization.k8s.io';
const allPermissions: readonly PolicyRule[] = [
  { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
  { nonResourceURLs: ['*'], verbs: ['*'] },
];

/**
 * Prevents users from granting permissions that they do not have. To write a role, a user needs all of its
 * rules or the verb `escalate`; to bind a role, all of its rules or the verb `bind`
 * (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#privilege-escalation-prevention-and-bootstrapping).
 */
export function checkEscalation(
  authorizer: Authorizer,
  scope: RequestScope,
  kind: KindInfo,
  object: KubeObject,
  old: KubeObject | undefined,
): void {
  const { user } = scope;
  if (!grantsPermissions(kind) || user.groups.includes(mastersGroup)) return;
  if (old !== undefined && deepEqual(checkedFields(object), checkedFields(old))) return;
  if (kind.kind.endsWith('Binding')) checkBinding(authorizer, user, kind, object as ClusterRoleBinding);
  else checkRole(authorizer, scope, kind, object as ClusterRole, old as ClusterRole | undefined);
}

function checkRole(
  authorizer: Authorizer,
  { user, request }: RequestScope,
  kind: KindInfo,
  role: ClusterRole,
  old: ClusterRole | undefined,
): void {
  const { name, namespace = '' } = role.metadata;
  // Copying the rules that an aggregationRule selects grants nothing new, because they were checked when the
  // selected roles were written. Nothing else may change: a new label could aggregate `admin` into `view`.
  const isOnlyAggregating =
    old !== undefined &&
    deepEqual(checkedFields({ ...role, rules: [] }), checkedFields({ ...old, rules: [] })) &&
    authorizer.hasOnlyAggregatedRules(role);
  if (isOnlyAggregating) return;
  const attributes = { verb: 'escalate', group: rbacGroup, resource: kind.resource, subresource: '' };
  // `resourceNames` are compared with the name in the URL, which a POST does not have.
  const urlName = request?.verb === 'create' ? '' : name;
  if (authorizer.allows(user, { ...attributes, namespace, name: urlName })) return;
  const userRules = authorizer.rulesFor(user, namespace);
  assertUserHasRules(userRules, role.rules ?? [], { user, kind, name });
  // Roles that get matching labels later will extend an aggregated role, so only users with all permissions
  // may write it, or remove its aggregationRule.
  const isAggregated = (role.aggregationRule ?? old?.aggregationRule) !== undefined;
  if (isAggregated && missingPermissions(userRules, allPermissions).length > 0)
    throw statusErrors.forbidden(kind, name, 'must have cluster-admin privileges to use the aggregationRule');
}

function checkBinding(
  authorizer: Authorizer,
  user: UserInfo,
  kind: KindInfo,
  binding: ClusterRoleBinding,
): void {
  const { name, namespace = '' } = binding.metadata;
  const { roleRef } = binding;
  const resource = roleRef.kind === 'Role' ? 'roles' : 'clusterroles';
  const attributes = {
    verb: 'bind',
    group: rbacGroup,
    resource,
    subresource: '',
    namespace,
    name: roleRef.name,
  };
  if (authorizer.allows(user, attributes)) return;
  const requestedRules = authorizer.rulesOfRole(roleRef, kind === roleBindingKind ? namespace : '');
  if (requestedRules === undefined) throw statusErrors.notFound(kind, roleRef.name);
  assertUserHasRules(authorizer.rulesFor(user, namespace), requestedRules, { user, kind, name });
}

function assertUserHasRules(
  userRules: readonly PolicyRule[],
  requestedRules: readonly PolicyRule[],
  { user, kind, name }: { readonly user: UserInfo; readonly kind: KindInfo; readonly name: string },
): void {
  const missingRules = missingPermissions(userRules, requestedRules);
  if (missingRules.length === 0) return;
  const userText = `user ${JSON.stringify(user.name)} (groups=${goListText(user.groups)})`;
  const lines = [...new Set(compactRules(missingRules).map(ruleText))].sort();
  throw statusErrors.forbidden(
    kind,
    name,
    `${userText} is attempting to grant RBAC permissions not currently held:\n${lines.join('\n')}`,
  );
}

/**
 * The fields whose change needs the escalation check: all but those that the garbage collector changes. Other
 * metadata can grant permissions, because an aggregationRule selects roles by their labels.
 */
function checkedFields(object: KubeObject): unknown {
  return {
    ...object,
    metadata: { ...object.metadata, ownerReferences: [], finalizers: [], managedFields: [] },
  };
}

/**
 * Splits the requested rules into single permissions, and returns those that none of the user's rules covers.
 */
export function missingPermissions(
  userRules: readonly PolicyRule[],
  requestedRules: readonly PolicyRule[],
): PolicyRule[] {
  return requestedRules
    .flatMap(splitRule)
    .filter((neededRule) => !userRules.some((rule) => covers(rule, neededRule)));
}

/** Splits a rule into rules with one verb, group, resource and name (or path) each. */
function splitRule(rule: PolicyRule): PolicyRule[] {
  const urlRules = (rule.nonResourceURLs ?? []).flatMap((url) =>
    rule.verbs.map((verb): PolicyRule => ({ nonResourceURLs: [url], verbs: [verb] })),
  );
  const resourceNames = (rule.resourceNames ?? []).length === 0 ? [undefined] : (rule.resourceNames ?? []);
  const resourceRules = (rule.apiGroups ?? []).flatMap((group) =>
    (rule.resources ?? []).flatMap((resource) =>
      rule.verbs.flatMap((verb) =>
        resourceNames.map((name): PolicyRule => {
          const rule: PolicyRule = { apiGroups: [group], resources: [resource], verbs: [verb] };
          return name === undefined ? rule : { ...rule, resourceNames: [name] };
        }),
      ),
    ),
  );
  return [...urlRules, ...resourceRules];
}

function covers(userRule: PolicyRule, neededRule: PolicyRule): boolean {
  const includesAll = (list: readonly string[] | undefined, requestedValues: readonly string[] | undefined) =>
    (requestedValues ?? []).every((value) => list?.includes('*') === true || list?.includes(value) === true);
  if (!includesAll(userRule.verbs, neededRule.verbs)) return false;
  const [url] = neededRule.nonResourceURLs ?? [];
  if (url !== undefined) {
    return (userRule.nonResourceURLs ?? []).some((pattern) =>
      pattern.endsWith('*') ? url.startsWith(pattern.slice(0, -1)) : pattern === url,
    );
  }
  const resourceNames = userRule.resourceNames ?? [];
  const namesMatch =
    resourceNames.length === 0 ||
    neededRule.resourceNames?.every((name) => resourceNames.includes(name)) === true;
  const [resource = ''] = neededRule.resources ?? [];
  const subresource = resource.split('/')[1];
  const resourceMatches =
    includesAll(userRule.resources, neededRule.resources) ||
    (subresource !== undefined && userRule.resources?.includes(`*/${subresource}`) === true);
  return namesMatch && resourceMatches && includesAll(userRule.apiGroups, neededRule.apiGroups);
}

/** Joins rules that differ only in their verb. */
function compactRules(rules: readonly PolicyRule[]): PolicyRule[] {
  const rulesByKey = new Map<string, PolicyRule>();
  for (const { verbs, ...rest } of rules) {
    const key = JSON.stringify([rest.apiGroups, rest.resources, rest.resourceNames, rest.nonResourceURLs]);
    const earlierVerbs = rulesByKey.get(key)?.verbs ?? [];
    // Rules for non-resource URLs are not joined, as in Kubernetes.
    const ruleKey = rest.nonResourceURLs === undefined ? key : `${key}${verbs.join()}`;
    rulesByKey.set(ruleKey, { ...rest, verbs: [...new Set([...earlierVerbs, ...verbs])] });
  }
  return [...rulesByKey.values()];
}

function ruleText(rule: PolicyRule): string {
  const parts = [
    ['APIGroups', rule.apiGroups],
    ['Resources', rule.resources],
    ['NonResourceURLs', rule.nonResourceURLs],
    ['ResourceNames', rule.resourceNames],
    ['Verbs', rule.verbs],
  ] as const;
  const fieldTexts = parts.flatMap(([name, values]) =>
    values === undefined ? [] : [`${name}:${goListText(values)}`],
  );
  return `{${fieldTexts.join(', ')}}`;
}

/** Formats a list like Go: `["" "apps"]`. */
function goListText(values: readonly string[]): string {
  return `[${values.map((value) => JSON.stringify(value)).join(' ')}]`;
}
