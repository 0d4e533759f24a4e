import type { PolicyRule, Role, RoleBinding } from '@kubelab/api';
import { type Lines, labelLines, section, table } from './layout.js';

/** Returns a row for each resource or URL, with all verbs that the rules allow for it. */
export function ruleRows(rules: readonly PolicyRule[]): string[][] {
  const verbsByTarget = new Map<string, Set<string>>();
  for (const { apiGroups = [], resources = [], resourceNames, nonResourceURLs = [], verbs } of rules) {
    const qualified = apiGroups.flatMap((group) =>
      resources.map((resource) => resource.replace(/^[^/]*/, (name) => (group ? `${name}.${group}` : name))),
    );
    const targets = qualified.flatMap((resource) =>
      (resourceNames ?? ['']).map((name) => `${resource}\t[]\t[${name}]`),
    );
    for (const target of [...targets, ...nonResourceURLs.map((url) => `\t[${url}]\t[]`)])
      verbsByTarget.set(target, new Set([...(verbsByTarget.get(target) ?? []), ...verbs]));
  }
  return [...verbsByTarget].map(([target, verbs]) => [...target.split('\t'), `[${[...verbs].join(' ')}]`]);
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
