import { getField } from '@kubelab/api';
import type { DomainCounts } from '../cache/domain-counts.js';
import type { Snapshot } from '../cache/snapshot.js';
import { type AffinityTerm, type NamespaceLabels, termMatches } from '../framework/affinity-term.js';
import type { Handle, NodeFilter, NodeScorer, Plugin } from '../framework/contract.js';
import type { NodeInfo } from '../framework/node-info.js';
import { createPodInfo, type PodInfo } from '../framework/pod-info.js';
import { type Status, unresolvable, unschedulable } from '../framework/status.js';
import { changesDomain } from '../queue/cluster-event.js';

const name = 'InterPodAffinity';
const affinityMismatch = unresolvable(name, "node(s) didn't match pod affinity rules");
const antiAffinityConflict = unschedulable(name, "node(s) didn't match pod anti-affinity rules");
const existingPodConflict = unschedulable(name, "node(s) didn't satisfy existing pods anti-affinity rules");

export interface InterPodAffinityArgs {
  /** The weight of required affinity terms of existing pods that match the new pod. */
  readonly hardPodAffinityWeight?: number;
  readonly ignorePreferredTermsOfExistingPods?: boolean;
}

/**
 * Implements pod affinity and anti-affinity in both directions: the terms of the new pod, and those of
 * existing pods. The counts per domain are part of the snapshot, so the cost of a cycle depends on the number
 * of different terms, not on the number of pods.
 */
export function interPodAffinity(args: InterPodAffinityArgs, { listers }: Pick<Handle, 'listers'>): Plugin {
  const labelsOf: NamespaceLabels = (namespace) => listers.namespaces.get(namespace)?.metadata.labels;
  const lookup: NamespaceLookup = {
    labelsOf,
    namespaces: () => listers.namespaces.list().map(({ metadata }) => metadata.name),
  };
  return {
    name,
    preFilter: (info, snapshot) => {
      const filter = new AffinityFilter(info, snapshot, lookup);
      return filter.isEmpty ? undefined : { filter };
    },
    preScore: (info, _nodes, snapshot) => createAffinityScorer(info, snapshot, lookup, args),
    queueingHints: [
      {
        eventKinds: ['AssignedPod/Add', 'AssignedPod/UpdateLabel', 'AssignedPod/Delete'],
        shouldRequeue: (info, event) => {
          if (!('pod' in event)) return false;
          const { required, requiredAnti } = info.affinities;
          const { before, after } = event.pod;
          const matchesAny = (terms: readonly AffinityTerm[], otherPod: PodInfo | undefined) =>
            otherPod !== undefined && terms.some((term) => termMatches(term, otherPod, labelsOf));
          const oldPod = before === undefined ? undefined : createPodInfo(before);
          const newPod = after === undefined ? undefined : createPodInfo(after);
          // Requeue the waiting pod if a pod that matches its affinity was added or removed. Also requeue it
          // if a pod is gone that conflicted with it through the anti-affinity of either pod.
          if (matchesAny(required, newPod) !== matchesAny(required, oldPod)) return true;
          if (matchesAny(requiredAnti, oldPod) && !matchesAny(requiredAnti, newPod)) return true;
          return (
            oldPod !== undefined && newPod === undefined && matchesAny(oldPod.affinities.requiredAnti, info)
          );
        },
      },
      { eventKinds: ['TargetPod/UpdateLabel', 'Node/Add'] },
      {
        eventKinds: ['Node/UpdateLabel'],
        shouldRequeue: ({ affinities: { required, requiredAnti } }, event) =>
          required.length + requiredAnti.length === 0 || changesDomain(event, [...required, ...requiredAnti]),
      },
    ],
  };
}

interface NamespaceLookup {
  readonly labelsOf: NamespaceLabels;
  namespaces(): string[];
}

/** Counts the pods that match all terms, by the domains of one topology key. */
function countMatchingPods(
  terms: readonly AffinityTerm[],
  topologyKey: string,
  snapshot: Snapshot,
  lookup: NamespaceLookup,
): DomainCounts {
  const selectors = terms.map((term) => {
    const { namespaceSelector } = term;
    // The set of namespaces that a selector matches may change between cycles, so their
    // names are part of the query's key.
    const selectedNamespaces =
      namespaceSelector === undefined
        ? []
        : lookup.namespaces().filter((namespace) => namespaceSelector.matches(lookup.labelsOf(namespace)));
    return { term, namespaces: new Set([...term.namespaces, ...selectedNamespaces]) };
  });
  const selectorTexts = selectors.map(
    ({ term, namespaces }) => `${term.selector.text}@${[...namespaces].sort().join(',')}`,
  );
  return snapshot.countByDomain({
    key: `affinity|${topologyKey}|${selectorTexts.join('&')}`,
    topologyKey,
    includesNode: () => true,
    countPods: ({ pods }) => {
      let count = 0;
      for (const otherPod of pods) {
        if (
          selectors.every(
            ({ term, namespaces }) =>
              namespaces.has(otherPod.namespace) && term.selector.matches(otherPod.labels),
          )
        )
          count += 1;
      }
      return count;
    },
  });
}

/**
 * Pod counts in the domains of one topology key, plus the `adjustments` for pods that preemption or
 * nomination tentatively adds or removes.
 */
interface TopologyCounts {
  readonly topologyKey: string;
  podsIn(domain: string): number;
  readonly adjustments: Map<string, number>;
  /** Whether tentatively adding or removing this pod changes the counts. */
  matchesPod(otherPod: PodInfo): boolean;
}

class AffinityFilter implements NodeFilter {
  readonly #affinity: readonly TopologyCounts[];
  readonly #antiAffinity: readonly TopologyCounts[];
  readonly #existingAntiAffinity: TopologyCounts[] = [];
  /** The `text` of each term in `#existingAntiAffinity`. */
  readonly #existingTermTexts = new Set<string>();
  readonly #matchesIncomingPod: (term: AffinityTerm) => boolean;
  /**
   * Whether the pod matches its own terms and no other pod does. Such a pod, the first
   * of its group, may run anywhere.
   */
  readonly #isFirstOfGroup: () => boolean;

  constructor(info: PodInfo, snapshot: Snapshot, lookup: NamespaceLookup) {
    const { required, requiredAnti } = info.affinities;
    const { labelsOf } = lookup;
    const topologyKeys = [...new Set(required.map(({ topologyKey }) => topologyKey))];
    const affinityCounts = topologyKeys.map((topologyKey) => ({
      topologyKey,
      counts: countMatchingPods(required, topologyKey, snapshot, lookup),
      adjustments: new Map<string, number>(),
    }));
    const matchesAffinity = (otherPod: PodInfo) =>
      required.every((term) => termMatches(term, otherPod, labelsOf));
    this.#affinity = affinityCounts.map(({ topologyKey, counts, adjustments }) => ({
      topologyKey,
      podsIn: (domain) => counts.podsIn(domain),
      adjustments,
      matchesPod: matchesAffinity,
    }));
    this.#isFirstOfGroup = () =>
      matchesAffinity(info) &&
      affinityCounts.every(({ counts, adjustments }) => {
        let pods = counts.totalPods;
        for (const adjustment of adjustments.values()) pods += adjustment;
        return pods === 0;
      });
    this.#antiAffinity = requiredAnti.map((term) => {
      const counts = countMatchingPods([term], term.topologyKey, snapshot, lookup);
      const matches = (otherPod: PodInfo) => termMatches(term, otherPod, labelsOf);
      return {
        topologyKey: term.topologyKey,
        podsIn: (domain) => counts.podsIn(domain),
        adjustments: new Map(),
        matchesPod: matches,
      };
    });
    this.#matchesIncomingPod = (term) => termMatches(term, info, labelsOf);
    for (const { term, podCountByDomain } of snapshot.affinityTerms.byKind.requiredAnti.values())
      this.#trackExistingTerm(term, podCountByDomain);
  }

  /** Starts to count the pods with this anti-affinity term, if the term matches the incoming pod. */
  #trackExistingTerm(term: AffinityTerm, podCountByDomain?: ReadonlyMap<string, number>): void {
    if (!this.#matchesIncomingPod(term) || this.#existingTermTexts.has(term.text)) return;
    this.#existingTermTexts.add(term.text);
    this.#existingAntiAffinity.push({
      topologyKey: term.topologyKey,
      podsIn: (domain) => podCountByDomain?.get(domain) ?? 0,
      adjustments: new Map(),
      matchesPod: (otherPod) => otherPod.affinities.requiredAnti.some(({ text }) => text === term.text),
    });
  }

  /** Like kube-scheduler, this ignores nominated pods: an empty filter is skipped despite their terms. */
  get isEmpty(): boolean {
    return this.#affinity.length + this.#antiAffinity.length + this.#existingAntiAffinity.length === 0;
  }

  filter({ labels }: NodeInfo): Status | undefined {
    if (this.#affinity.length > 0) {
      let lacksMatch = false;
      for (const topology of this.#affinity) {
        const domain = getField(labels, topology.topologyKey);
        if (domain === undefined) return affinityMismatch;
        if (podsInDomain(topology, domain) <= 0) lacksMatch = true;
      }
      if (lacksMatch && !this.#isFirstOfGroup()) return affinityMismatch;
    }
    for (const topology of this.#antiAffinity) {
      const domain = getField(labels, topology.topologyKey);
      if (domain !== undefined && podsInDomain(topology, domain) > 0) return antiAffinityConflict;
    }
    for (const topology of this.#existingAntiAffinity) {
      const domain = getField(labels, topology.topologyKey);
      if (domain !== undefined && podsInDomain(topology, domain) > 0) return existingPodConflict;
    }
    return undefined;
  }

  addPod(added: PodInfo, node: NodeInfo): void {
    // The snapshot has only the terms of bound pods, and a nominated pod may have others.
    for (const term of added.affinities.requiredAnti) this.#trackExistingTerm(term);
    this.#adjustCounts(added, node, 1);
  }

  removePod(removed: PodInfo, node: NodeInfo): void {
    this.#adjustCounts(removed, node, -1);
  }

  #adjustCounts(otherPod: PodInfo, { labels }: NodeInfo, sign: 1 | -1): void {
    for (const list of [this.#affinity, this.#antiAffinity, this.#existingAntiAffinity]) {
      for (const topology of list) {
        const domain = getField(labels, topology.topologyKey);
        if (domain === undefined || !topology.matchesPod(otherPod)) continue;
        const sum = (topology.adjustments.get(domain) ?? 0) + sign;
        if (sum === 0) topology.adjustments.delete(domain);
        else topology.adjustments.set(domain, sum);
      }
    }
  }
}

function podsInDomain({ podsIn: existingPodsIn, adjustments }: TopologyCounts, domain: string): number {
  return existingPodsIn(domain) + (adjustments.size === 0 ? 0 : (adjustments.get(domain) ?? 0));
}

/**
 * Scores the preferred terms of the new pod, and the preferred and required terms
 * of existing pods that match it.
 */
function createAffinityScorer(
  info: PodInfo,
  snapshot: Snapshot,
  lookup: NamespaceLookup,
  args: InterPodAffinityArgs,
): NodeScorer | undefined {
  const { preferred, preferredAnti } = info.affinities;
  const hardWeight = args.hardPodAffinityWeight ?? 1;
  const weightedTerms: { topologyKey: string; weight: number; podsIn: (domain: string) => number }[] = [];
  const addIncomingTerms = (terms: readonly AffinityTerm[], sign: 1 | -1) => {
    for (const term of terms) {
      const counts = countMatchingPods([term], term.topologyKey, snapshot, lookup);
      if (counts.totalPods > 0)
        weightedTerms.push({
          topologyKey: term.topologyKey,
          weight: sign * term.weight,
          podsIn: (domain) => counts.podsIn(domain),
        });
    }
  };
  addIncomingTerms(preferred, 1);
  addIncomingTerms(preferredAnti, -1);
  const hasPreferredTerms = preferred.length + preferredAnti.length > 0;
  const { byKind } = snapshot.affinityTerms;
  const addExistingTerms = (kind: keyof typeof byKind, weightOf: (term: AffinityTerm) => number) => {
    for (const { term, podCountByDomain } of byKind[kind].values()) {
      const weight = weightOf(term);
      if (weight !== 0 && termMatches(term, info, lookup.labelsOf))
        weightedTerms.push({
          topologyKey: term.topologyKey,
          weight,
          podsIn: (domain) => podCountByDomain.get(domain) ?? 0,
        });
    }
  };
  if (hasPreferredTerms || args.ignorePreferredTermsOfExistingPods !== true) {
    addExistingTerms('required', () => hardWeight);
    addExistingTerms('preferred', ({ weight }) => weight);
    addExistingTerms('preferredAnti', ({ weight }) => -weight);
  }
  if (weightedTerms.length === 0) return undefined;
  return {
    score: ({ labels }) => {
      let sum = 0;
      for (const weightedTerm of weightedTerms) {
        const domain = getField(labels, weightedTerm.topologyKey);
        if (domain !== undefined) sum += weightedTerm.weight * weightedTerm.podsIn(domain);
      }
      return sum;
    },
    normalize: (scores) => {
      let min = Number.POSITIVE_INFINITY;
      let max = Number.NEGATIVE_INFINITY;
      for (const score of scores) {
        if (score < min) min = score;
        if (score > max) max = score;
      }
      for (let index = 0; index < scores.length; index += 1)
        scores[index] = max > min ? Math.trunc((100 * ((scores[index] ?? 0) - min)) / (max - min)) : 0;
    },
  };
}
