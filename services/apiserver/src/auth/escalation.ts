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
import { type Authorizer, mastersGroup, nodeRulesError } from './authorize.js';
import { allowsPath, grantsPermissions, joinErrors } from './rbac.js';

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
  const attributes = { group: rbacGroup, resource: kind.resource, subresource: '', namespace };
  // kubelab's verb `aggregate` is a narrow form of `escalate`: it allows copying the rules that an
  // aggregationRule selects. Nothing else may change: a new label could aggregate `admin` into `view`.
  const isOnlyAggregating =
    old !== undefined &&
    authorizer.allows(user, { ...attributes, verb: 'aggregate', name }) &&
    deepEqual(checkedFields({ ...role, rules: [] }), checkedFields({ ...old, rules: [] })) &&
    authorizer.hasOnlyAggregatedRules(role);
  if (isOnlyAggregating) return;
  // `resourceNames` are compared with the name in the URL, which a POST does not have.
  const urlName = request?.verb === 'create' ? '' : name;
  if (authorizer.allows(user, { ...attributes, verb: 'escalate', name: urlName })) return;
  const userRules = authorizer.rulesFor(user, namespace);
  assertUserHasRules(authorizer, role.rules ?? [], { user, kind, object: role });
  // Roles that get matching labels later will extend an aggregated role, so only users with all permissions
  // may write it, or remove its aggregationRule.
  const isAggregated = [role, old].some(
    (version) => (version?.aggregationRule?.clusterRoleSelectors ?? []).length > 0,
  );
  if (isAggregated && missingPermissions(userRules, allPermissions).length > 0)
    throw statusErrors.forbidden(kind, name, 'must have cluster-admin privileges to use the aggregationRule');
}

function checkBinding(
  authorizer: Authorizer,
  user: UserInfo,
  kind: KindInfo,
  binding: ClusterRoleBinding,
): void {
  const { namespace = '' } = binding.metadata;
  const { roleRef } = binding;
  // Validation, which follows this check, rejects a binding without a role.
  if (!roleRef?.name) return;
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
  assertUserHasRules(authorizer, requestedRules, { user, kind, object: binding });
}

function assertUserHasRules(
  authorizer: Authorizer,
  requestedRules: readonly PolicyRule[],
  { user, kind, object }: { readonly user: UserInfo; readonly kind: KindInfo; readonly object: KubeObject },
): void {
  const { name, namespace = '' } = object.metadata;
  const missingRules = missingPermissions(authorizer.rulesFor(user, namespace), requestedRules);
  if (missingRules.length === 0) return;
  const userText = `user ${JSON.stringify(user.name)} (groups=${goListText(user.groups)})`;
  const lines = [...new Set(compactRules(missingRules).map(ruleText))].sort();
  // In this message, Kubernetes names a missing role with the resource of the request.
  const errors = authorizer
    .ruleErrors(user, namespace)
    .filter((error) => error !== nodeRulesError)
    .map((error) => error.replace(/^\w+/, kind.resource));
  const errorsText = errors.length === 0 ? '' : `; resolution errors: [${joinErrors(errors)}]`;
  throw statusErrors.forbidden(
    kind,
    name,
    `${userText} is attempting to grant RBAC permissions not currently held:\n${lines.join('\n')}${errorsText}`,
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
  // A rule that is not validated yet may lack `verbs`.
  const { verbs = [] } = rule;
  const urlRules = (rule.nonResourceURLs ?? []).flatMap((url) =>
    verbs.map((verb): PolicyRule => ({ nonResourceURLs: [url], verbs: [verb] })),
  );
  const resourceNames = (rule.resourceNames ?? []).length === 0 ? [undefined] : (rule.resourceNames ?? []);
  const resourceRules = (rule.apiGroups ?? []).flatMap((group) =>
    (rule.resources ?? []).flatMap((resource) =>
      verbs.flatMap((verb) =>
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
  if (url !== undefined) return allowsPath(userRule, url);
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
    const joinedRule = rulesByKey.get(key);
    // Rules for non-resource URLs are not joined, as in Kubernetes.
    const ruleKey = rest.nonResourceURLs === undefined ? key : `${key}${verbs.join()}`;
    if (joinedRule === undefined) rulesByKey.set(ruleKey, { ...rest, verbs: [...verbs] });
    else joinedRule.verbs.push(...verbs);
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
