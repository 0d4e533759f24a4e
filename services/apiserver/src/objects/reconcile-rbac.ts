import {
  type ClusterRole,
  type ClusterRoleBinding,
  deepEqual,
  type KubeObject,
  type PolicyRule,
  type Subject,
} from '@kubelab/api';
import { uncovered } from '../auth/escalation.js';

const autoupdate = 'rbac.authorization.kubernetes.io/autoupdate';

/**
 * Adds missing rules to a default role when the apiserver starts. Rules that users added are kept; only
 * `withdrawn` rules, which an earlier release created, are removed. Objects with `autoupdate: "false"` are
 * not changed (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#auto-reconciliation). Returns
 * `found` itself if nothing changes.
 */
export function reconciledRole(
  found: ClusterRole,
  wanted: ClusterRole,
  withdrawn: readonly PolicyRule[] = [],
): ClusterRole {
  if (isProtected(found)) return found;
  const next: ClusterRole = { ...found, metadata: mergedMetadata(found, wanted) };
  if (wanted.aggregationRule === undefined) {
    const retained = without(found.rules ?? [], withdrawn);
    const missing = missingRules(retained, wanted.rules ?? []);
    if (missing.length > 0 || retained.length < (found.rules ?? []).length)
      next.rules = [...retained, ...missing];
  } else {
    // The aggregation controller writes the rules of this role.
    const known = found.aggregationRule?.clusterRoleSelectors ?? [];
    const selectors = wanted.aggregationRule.clusterRoleSelectors ?? [];
    const missing = selectors.filter((selector) => !known.some((other) => deepEqual(selector, other)));
    if (missing.length > 0) next.aggregationRule = { clusterRoleSelectors: [...known, ...missing] };
  }
  return deepEqual(next, found) ? found : next;
}

/**
 * Like reconciledRole, for subjects. Returns undefined if the roleRef differs: it is immutable,
 * so the binding must be replaced.
 */
export function reconciledBinding(
  found: ClusterRoleBinding,
  wanted: ClusterRoleBinding,
): ClusterRoleBinding | undefined {
  if (isProtected(found)) return found;
  if (!deepEqual(found.roleRef, wanted.roleRef)) return undefined;
  const known = found.subjects ?? [];
  const missing = (wanted.subjects ?? []).filter(
    (subject) => !known.some((other) => deepEqual(subject, other)),
  );
  const next: ClusterRoleBinding = { ...found, metadata: mergedMetadata(found, wanted) };
  if (missing.length > 0) next.subjects = [...known, ...missing];
  return deepEqual(next, found) ? found : next;
}

/**
 * Removes subjects from a binding. Returns `found` itself if it has none of them, and
 * undefined if no subject remains.
 */
export function withoutSubjects(
  found: ClusterRoleBinding,
  withdrawn: readonly Subject[],
): ClusterRoleBinding | undefined {
  const known = found.subjects ?? [];
  const subjects = without(known, withdrawn);
  if (isProtected(found) || subjects.length === known.length) return found;
  return subjects.length === 0 ? undefined : { ...found, subjects };
}

function without<T>(all: readonly T[], removed: readonly T[]): T[] {
  return all.filter((element) => !removed.some((other) => deepEqual(element, other)));
}

function isProtected({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[autoupdate] === 'false';
}

function missingRules(known: readonly PolicyRule[], wanted: readonly PolicyRule[]): PolicyRule[] {
  if (deepEqual(known, wanted)) return [];
  return wanted.filter((rule) => uncovered(known, [rule]).length > 0);
}

function mergedMetadata(found: KubeObject, wanted: KubeObject): KubeObject['metadata'] {
  const { labels, annotations } = wanted.metadata;
  return {
    ...found.metadata,
    labels: { ...found.metadata.labels, ...labels },
    annotations: { ...found.metadata.annotations, ...annotations },
  };
}
