import {
  type KindInfo,
  type KubeObject,
  type MatchResources,
  matchesSelector,
  type NamedRuleWithOperations,
  namespaceKind,
  type RuleWithOperations,
} from '@kubelab/api';
import type { ReviewedAttributes } from '../contract.js';
import type { EquivalentKinds } from './equivalent-kinds.js';

type Labels = Readonly<Record<string, string>>;

/** The criteria by which webhooks and policies select requests. */
export interface MatchCriteria {
  readonly rules: readonly (RuleWithOperations | NamedRuleWithOperations)[];
  readonly excludedRules?: readonly NamedRuleWithOperations[];
  readonly matchPolicy: string | undefined;
  readonly namespaceSelector: MatchResources['namespaceSelector'];
  readonly objectSelector: MatchResources['objectSelector'];
}

export function matchCriteriaOf(resources: MatchResources): MatchCriteria {
  const { resourceRules, excludeResourceRules, matchPolicy, namespaceSelector, objectSelector } = resources;
  const rules = resourceRules ?? [
    { operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'] },
  ];
  return { rules, excludedRules: excludeResourceRules ?? [], matchPolicy, namespaceSelector, objectSelector };
}

export interface MatchLookups {
  /** Called only if a selector needs the labels of a namespace. */
  readonly getNamespaceLabels: (namespace: string) => Promise<Labels>;
  readonly equivalents: EquivalentKinds;
}

/**
 * Matches a request against a webhook's or policy's criteria. Returns the API version named by the matching
 * rule, which is the version in which the webhook or policy expects the objects. Returns undefined if the
 * request is not selected.
 */
export async function matchRequest(
  attributes: ReviewedAttributes,
  criteria: MatchCriteria,
  { getNamespaceLabels, equivalents }: MatchLookups,
): Promise<KindInfo | undefined> {
  const findMatchingKind = (rules: readonly AnyRule[]): KindInfo | undefined => {
    const { kind } = attributes;
    if (rules.some((rule) => matchesRule(attributes, kind, rule))) return kind;
    if (criteria.matchPolicy === 'Exact' || rules.length === 0) return undefined;
    const otherVersions = equivalents.otherVersionsOf(kind);
    for (const rule of rules) {
      const found = otherVersions.find((other) => matchesRule(attributes, other, rule));
      if (found !== undefined) return found;
    }
    return undefined;
  };
  const kind = findMatchingKind(criteria.rules);
  if (kind === undefined || findMatchingKind(criteria.excludedRules ?? []) !== undefined) return undefined;
  if (!matchesObject(attributes, criteria.objectSelector)) return undefined;
  return (await matchesNamespace(attributes, criteria.namespaceSelector, getNamespaceLabels))
    ? kind
    : undefined;
}

type AnyRule = RuleWithOperations | NamedRuleWithOperations;

function matchesRule(
  { operation, subresource, object }: ReviewedAttributes,
  kind: KindInfo,
  rule: AnyRule,
): boolean {
  const includesOrWildcard = (list: readonly string[] | undefined, value: string) =>
    (list ?? []).some((entry) => entry === '*' || entry === value);
  if (!includesOrWildcard(rule.operations, operation) || !includesOrWildcard(rule.apiGroups, kind.group))
    return false;
  if (!includesOrWildcard(rule.apiVersions, kind.version)) return false;
  const matchesResource = (rule.resources ?? []).some((pattern) => {
    const [resource = '', ruleSubresource = ''] = pattern.split('/');
    return (
      (resource === '*' || resource === kind.resource) &&
      (ruleSubresource === '*' || ruleSubresource === subresource)
    );
  });
  if (!matchesResource) return false;
  const resourceNames = 'resourceNames' in rule ? (rule.resourceNames ?? []) : [];
  if (resourceNames.length > 0 && !resourceNames.includes(object.metadata.name)) return false;
  const scope = rule.scope ?? '*';
  return scope === '*' || (scope === 'Namespaced') === kind.namespaced;
}

function matchesObject(
  { object, old, operation }: ReviewedAttributes,
  selector: MatchCriteria['objectSelector'],
): boolean {
  if (isEmptySelector(selector)) return true;
  // The object of a CONNECT request, such as PodExecOptions, has no labels.
  if (operation === 'CONNECT') return false;
  const matchesLabels = (candidate: KubeObject | undefined) =>
    candidate !== undefined && matchesSelector(selector, candidate.metadata.labels ?? {});
  return matchesLabels(object) || matchesLabels(old);
}

async function matchesNamespace(
  { kind, object }: ReviewedAttributes,
  selector: MatchCriteria['namespaceSelector'],
  labelsOf: (namespace: string) => Promise<Labels>,
): Promise<boolean> {
  if (isEmptySelector(selector)) return true;
  if (kind === namespaceKind) return matchesSelector(selector, object.metadata.labels ?? {});
  if (!kind.namespaced) return true;
  return matchesSelector(selector, await labelsOf(object.metadata.namespace ?? ''));
}

function isEmptySelector(selector: MatchCriteria['objectSelector']): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return Object.keys(matchLabels).length + matchExpressions.length === 0;
}
