import type { TypeRules } from './contract.js';
import { extensionRules } from './extension.js';
import { networkRules } from './network.js';
import { storageRules } from './storage.js';
import { workloadRules } from './workloads.js';

const ruleTable: Readonly<Record<string, TypeRules>> = {
  ...workloadRules,
  ...storageRules,
  ...networkRules,
  ...extensionRules,
};

const rulesCache = new Map<string, Required<TypeRules>>();

const shortTypeCache = new Map<string, string>();

/**
 * Shortens a type name to the form that the rule tables use as keys: `io.k8s.api.batch.v1.JobSpec` ->
 * `batch.v1.JobSpec`.
 */
export function shortType(name: string): string {
  const cached = shortTypeCache.get(name);
  if (cached !== undefined) return cached;
  const shortName = name.split('.').slice(-3).join('.');
  // Only built-in types are cached. Custom resource types can be deleted, and their entries would leak.
  if (name.startsWith('io.k8s.')) shortTypeCache.set(name, shortName);
  return shortName;
}

/** All types with rules. Tests compare them with the schema. */
export const typesWithRules = Object.keys(ruleTable);

/** Returns the defaults and enum values of an API type. */
export function rulesOf(typeName: string): Required<TypeRules> {
  const cached = rulesCache.get(typeName);
  if (cached !== undefined) return cached;
  const rules = { defaults: {}, enums: {}, ...ruleTable[shortType(typeName)] };
  rulesCache.set(typeName, rules);
  return rules;
}
