import type { PolicyRule } from '@kubelab/api';

const verbShorthands: Readonly<Record<string, readonly string[]>> = {
  read: ['get', 'list', 'watch'],
  write: ['create', 'delete', 'deletecollection', 'patch', 'update'],
};

/**
 * Parses a rule from a line `verbs | groups | resources | names` such as `get | apps | deployments
 * deployments/scale`. Values are separated by spaces. `-` is the core group, and `read` and `write`
 * stand for several verbs. A line `verbs | /path /path/*` is a rule for paths. Values are sorted,
 * like in Kubernetes' own roles.
 */
export function parseRule(line: string): PolicyRule {
  const [verbs = [], groupsOrPaths = [], resources, resourceNames] = line
    .split('|')
    .map((part) => part.trim().split(/\s+/));
  const expandedVerbs = [...new Set(verbs.flatMap((verb) => verbShorthands[verb] ?? [verb]))].sort();
  if (resources === undefined) return { nonResourceURLs: [...groupsOrPaths].sort(), verbs: expandedVerbs };
  const apiGroups = groupsOrPaths.map((group) => (group === '-' ? '' : group)).sort();
  const rule = { apiGroups, resources: [...resources].sort(), verbs: expandedVerbs };
  return resourceNames === undefined ? rule : { ...rule, resourceNames: [...resourceNames].sort() };
}

/** Maps a role name to its rules, in the notation of `parseRule`. */
export type RoleTable = Readonly<Record<string, readonly string[]>>;

export const writeEventsRule = 'create patch update | - events.k8s.io | events';
