import type { ClusterRole, PolicyRule } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { matchesSelector } from '../selectors/selectors.js';

/**
 * Returns the rules of an aggregated ClusterRole: those of all ClusterRoles that its aggregationRule selects,
 * sorted by role name and without duplicates
 * (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles). Returns undefined
 * for roles without an aggregationRule.
 */
export function aggregatedRules(
  role: ClusterRole,
  allRoles: readonly ClusterRole[],
): readonly PolicyRule[] | undefined {
  const selectors = role.aggregationRule?.clusterRoleSelectors;
  if (selectors === undefined) return undefined;
  const otherRoles = allRoles
    .filter(({ metadata }) => metadata.name !== role.metadata.name)
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const selectedRoles = selectors.flatMap((selector) =>
    otherRoles.filter(({ metadata }) => matchesSelector(selector, metadata.labels)),
  );
  const rules: PolicyRule[] = [];
  for (const rule of selectedRoles.flatMap((source) => source.rules ?? []))
    if (!rules.some((existingRule) => deepEqual(existingRule, rule))) rules.push(rule);
  return rules;
}
