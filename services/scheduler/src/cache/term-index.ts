import { getField } from '@kubelab/api';
import type { AffinityTerm } from '../framework/affinity-term.js';
import type { NodeInfo } from '../framework/node-info.js';
import type { PodAffinities, PodInfo } from '../framework/pod-info.js';

/** An affinity term of existing pods, with the number of pods that have it, by topology domain. */
export interface IndexedTerm {
  readonly term: AffinityTerm;
  readonly podCountByDomain: Map<string, number>;
}

type TermsByText = Map<string, IndexedTerm>;
type TermKind = keyof PodAffinities;
const termKinds: readonly TermKind[] = ['required', 'requiredAnti', 'preferred', 'preferredAnti'];

/**
 * An index of the affinity terms of all scheduled pods, used by the InterPodAffinity plugin. Identical terms
 * share one entry, so a scheduling cycle evaluates each distinct term once, however many pods have it. The
 * index is updated only for nodes that changed.
 */
export class TermIndex {
  /** The terms of existing pods, by kind and then by the term's canonical text. */
  readonly byKind: Readonly<Record<TermKind, TermsByText>> = {
    required: new Map(),
    requiredAnti: new Map(),
    preferred: new Map(),
    preferredAnti: new Map(),
  };

  updateNode(oldNode: NodeInfo | undefined, newNode: NodeInfo | undefined): void {
    const countBefore = oldNode?.affinityPodCount ?? 0;
    const countAfter = newNode?.affinityPodCount ?? 0;
    if (countBefore === 0 && countAfter === 0) return;
    const sameLabels = oldNode?.labels === newNode?.labels;
    // Pods at the start of both lists need no recount, unless the node's labels (and thus its domains)
    // changed.
    const unchangedPodCount = sameLabels ? commonPrefixLength(oldNode?.pods ?? [], newNode?.pods ?? []) : 0;
    if (oldNode !== undefined) this.#adjustCounts(oldNode, unchangedPodCount, -1);
    if (newNode !== undefined) this.#adjustCounts(newNode, unchangedPodCount, 1);
  }

  #adjustCounts(node: NodeInfo, startIndex: number, sign: 1 | -1): void {
    for (let index = startIndex; index < node.pods.length; index += 1) {
      const info = node.pods[index];
      if (info === undefined) continue;
      for (const kind of termKinds) {
        for (const term of info.affinities[kind]) this.#adjustTerm(this.byKind[kind], term, node, sign);
      }
    }
  }

  #adjustTerm(terms: TermsByText, term: AffinityTerm, { node }: NodeInfo, sign: 1 | -1): void {
    const domain = getField(node.metadata.labels, term.topologyKey);
    if (domain === undefined) return;
    let entry = terms.get(term.text);
    if (entry === undefined) {
      entry = { term, podCountByDomain: new Map() };
      terms.set(term.text, entry);
    }
    const count = (entry.podCountByDomain.get(domain) ?? 0) + sign;
    if (count !== 0) entry.podCountByDomain.set(domain, count);
    else entry.podCountByDomain.delete(domain);
    if (entry.podCountByDomain.size === 0) terms.delete(term.text);
  }
}

function commonPrefixLength(a: readonly PodInfo[], b: readonly PodInfo[]): number {
  let index = 0;
  while (index < a.length && index < b.length && a[index] === b[index]) index += 1;
  return index;
}
