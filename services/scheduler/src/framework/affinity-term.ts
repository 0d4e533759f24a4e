import type { Pod, PodAffinityTerm } from '@kubelab/api';
import { compileSelector, compileSelectorWithKeys, type Labels, type Selector } from './selector.js';

/**
 * A compiled PodAffinityTerm. Equal terms of different pods have the same `text` and are counted together.
 */
export interface AffinityTerm {
  /** A canonical string form of the term, used as a map key. */
  readonly text: string;
  readonly topologyKey: string;
  readonly selector: Selector;
  readonly namespaces: ReadonlySet<string>;
  /** Selects namespaces in addition to `namespaces`. */
  readonly namespaceSelector: Selector | undefined;
  /** The weight of a preferred term. Always 1 for a required term. */
  readonly weight: number;
}

export function compileTerm(pod: Pod, term: PodAffinityTerm, weight = 1): AffinityTerm {
  const podNamespace = pod.metadata.namespace ?? '';
  const listedNamespaces = term.namespaces ?? [];
  const namespaces = new Set(
    listedNamespaces.length === 0 && term.namespaceSelector === undefined ? [podNamespace] : listedNamespaces,
  );
  const labelKeys = { match: term.matchLabelKeys, mismatch: term.mismatchLabelKeys };
  const selector = compileSelectorWithKeys(term.labelSelector, pod.metadata.labels, labelKeys);
  const namespaceSelector =
    term.namespaceSelector === undefined ? undefined : compileSelector(term.namespaceSelector);
  const text = [
    term.topologyKey,
    selector.text,
    [...namespaces].sort().join(','),
    namespaceSelector?.text ?? '-',
    weight,
  ].join('|');
  return { text, topologyKey: term.topologyKey, selector, namespaces, namespaceSelector, weight };
}

export type NamespaceLabels = (namespace: string) => Labels;

export function coversNamespace(term: AffinityTerm, namespace: string, labelsOf: NamespaceLabels): boolean {
  if (term.namespaces.has(namespace)) return true;
  const { namespaceSelector } = term;
  if (namespaceSelector === undefined) return false;
  return namespaceSelector.isEmpty || namespaceSelector.matches(labelsOf(namespace));
}

/** Returns whether the pod matches the term by its namespace and labels. */
export function termMatches(
  term: AffinityTerm,
  pod: { readonly namespace: string; readonly labels: Labels },
  labelsOf: NamespaceLabels,
): boolean {
  return term.selector.matches(pod.labels) && coversNamespace(term, pod.namespace, labelsOf);
}
