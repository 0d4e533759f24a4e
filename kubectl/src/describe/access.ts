// The output of `kubectl describe` for RBAC roles and bindings.

import type { PolicyRule, Role, RoleBinding } from '@kubelab/api';
import { type Lines, labelLines, section, table } from './layout.js';

/**
 * Formats RBAC rules as table rows, sorted by verbs. Each resource gets one row with all its verbs. Each
 * non-resource URL gets one row per verb.
 */
export function ruleRows(rules: readonly PolicyRule[]): string[][] {
  const verbsByTarget = new Map<string, Set<string>>();
  const urlRows: string[][] = [];
  for (const { apiGroups = [], resources = [], resourceNames = [''], nonResourceURLs = [], verbs } of rules) {
    const targets = apiGroups.flatMap((group) =>
      resources.flatMap((resource) => resourceNames.map((name) => `${group}\t${resource}\t${name}`)),
    );
    for (const target of targets)
      verbsByTarget.set(target, new Set([...(verbsByTarget.get(target) ?? []), ...verbs]));
    urlRows.push(...nonResourceURLs.flatMap((url) => verbs.map((verb) => [verb, '', '', '', url])));
  }
  // Before the final formatting, a row is [verbs, group, resource, resource name, URL]. Each cell sorts as if
  // it ended in `]`, like a list printed by Go.
  const sortKey = (row: readonly string[]) => `${row.join(']')}]`;
  return [
    ...[...verbsByTarget].map(([target, verbs]) => [[...verbs].join(' '), ...target.split('\t'), '']),
    ...urlRows,
  ]
    .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
    .map(([verbs, group, resource = '', name, url]) => [
      resource.replace(/^[^/]*/, (resourceName) => (group ? `${resourceName}.${group}` : resourceName)),
      `[${url}]`,
      `[${name}]`,
      `[${verbs}]`,
    ]);
}

export const ruleTitles = ['Resources', 'Non-Resource URLs', 'Resource Names', 'Verbs'];

export function describeRole({ metadata, rules }: Role): Lines {
  return [
    `Name:\t${metadata.name}`,
    labelLines(metadata),
    section('PolicyRule', table(ruleTitles, ruleRows(rules ?? []))),
  ];
}

export function describeBinding({ metadata, roleRef, subjects = [] }: RoleBinding): Lines {
  return [
    `Name:\t${metadata.name}`,
    labelLines(metadata),
    section('Role', [`Kind:\t${roleRef.kind}`, `Name:\t${roleRef.name}`]),
    section(
      'Subjects',
      table(
        ['Kind', 'Name', 'Namespace'],
        subjects.map(({ kind, name, namespace }) => [kind, name, namespace]),
      ),
    ),
  ];
}
