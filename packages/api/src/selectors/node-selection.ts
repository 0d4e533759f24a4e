import type { Node, NodeSelectorTerm, Pod, Taint, Toleration } from '../generated/types.js';
import { matchesAll, requirementsOf } from './selectors.js';

export type NodeMatcher = (node: Node) => boolean;

/** A node matches if it fulfils all requirements of a term. An empty term matches no node. */
export function compileNodeTerm(term: NodeSelectorTerm): NodeMatcher {
  const labelRequirements = requirementsOf({ matchExpressions: term.matchExpressions ?? [] }) ?? [];
  const fieldRequirements = requirementsOf({ matchExpressions: term.matchFields ?? [] }) ?? [];
  if (labelRequirements.length + fieldRequirements.length === 0) return () => false;
  return ({ metadata }) =>
    matchesAll(labelRequirements, metadata.labels) &&
    (fieldRequirements.length === 0 || matchesAll(fieldRequirements, { 'metadata.name': metadata.name }));
}

export function compileNodeTerms(terms: readonly NodeSelectorTerm[]): NodeMatcher {
  const matchers = terms.map(compileNodeTerm);
  return (node) => matchers.some((matches) => matches(node));
}

/**
 * Returns a matcher for spec.nodeSelector and the required node affinity. Returns undefined if the pod has
 * neither.
 */
export function compileRequiredAffinity(pod: Pod): NodeMatcher | undefined {
  const selectorEntries = Object.entries(pod.spec?.nodeSelector ?? {});
  const requiredAffinity = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (selectorEntries.length === 0 && requiredAffinity === undefined) return undefined;
  const matchesTerms =
    requiredAffinity === undefined ? undefined : compileNodeTerms(requiredAffinity.nodeSelectorTerms);
  return (node) =>
    selectorEntries.every(([key, value]) => node.metadata.labels?.[key] === value) &&
    (matchesTerms === undefined || matchesTerms(node));
}

/**
 * Whether a toleration matches a taint, like corev1's ToleratesTaint. An empty key with the operator Exists
 * matches every key, and an empty effect matches every effect.
 */
export function tolerates(toleration: Toleration, taint: Taint): boolean {
  if ((toleration.effect ?? '') !== '' && toleration.effect !== taint.effect) return false;
  if ((toleration.key ?? '') !== '' && toleration.key !== taint.key) return false;
  if (toleration.operator === 'Exists') return true;
  return (toleration.key ?? '') !== '' && (toleration.value ?? '') === (taint.value ?? '');
}
