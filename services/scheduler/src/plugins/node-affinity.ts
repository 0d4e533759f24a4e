import {
  compileNodeTerm,
  compileNodeTerms,
  type Node,
  type NodeAffinity,
  type NodeMatcher,
  type Pod,
  type PreferredSchedulingTerm,
} from '@kubelab/api';
import type { NodeFilter, Plugin } from '../framework/contract.js';
import { requiredNodeNames } from '../framework/node-selector.js';
import type { PodInfo } from '../framework/pod-info.js';
import { normalizeToMax } from '../framework/score-nodes.js';
import { unresolvable } from '../framework/status.js';

const name = 'NodeAffinity';
const nodeAffinityMismatch = unresolvable(name, "node(s) didn't match Pod's node affinity/selector");
const addedAffinityMismatch = unresolvable(name, "node(s) didn't match scheduler-enforced node affinity");

interface Preference {
  readonly weight: number;
  readonly matches: NodeMatcher;
}

function compilePreferences(terms: readonly PreferredSchedulingTerm[] | undefined): Preference[] {
  return (terms ?? [])
    .filter(({ weight }) => weight !== 0)
    .map(({ weight, preference }) => ({ weight, matches: compileNodeTerm(preference) }));
}

const preferredTermsOf = (pod: Pod) =>
  pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution;

/**
 * Implements nodeSelector and node affinity. The profile's `addedAffinity` applies to every pod, on top of
 * the pod's own rules.
 */
export function nodeAffinity(args: { readonly addedAffinity?: NodeAffinity } = {}): Plugin {
  const addedRequirement = args.addedAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const matchesAddedAffinity =
    addedRequirement === undefined ? undefined : compileNodeTerms(addedRequirement.nodeSelectorTerms);
  const addedPreferences = compilePreferences(
    args.addedAffinity?.preferredDuringSchedulingIgnoredDuringExecution,
  );
  const matchesAllAffinity = (info: PodInfo, node: Node) =>
    (matchesAddedAffinity === undefined || matchesAddedAffinity(node)) &&
    (info.matchesNode === undefined || info.matchesNode(node));
  return {
    name,
    preFilter: (info) => {
      const matchesPodAffinity = info.matchesNode;
      if (matchesPodAffinity === undefined && matchesAddedAffinity === undefined) return undefined;
      const filter: NodeFilter = {
        filter: ({ node }) => {
          if (matchesAddedAffinity !== undefined && !matchesAddedAffinity(node)) return addedAffinityMismatch;
          return matchesPodAffinity !== undefined && !matchesPodAffinity(node)
            ? nodeAffinityMismatch
            : undefined;
        },
      };
      const nodes = requiredNodeNames(info.pod);
      if (nodes?.size === 0) return { refused: unresolvable(name, 'pod affinity terms conflict') };
      return nodes === undefined ? { filter } : { filter, nodes };
    },
    preScore: ({ pod }) => {
      const preferences = [...addedPreferences, ...compilePreferences(preferredTermsOf(pod))];
      if (preferences.length === 0) return undefined;
      return {
        score: ({ node }) => {
          let sum = 0;
          for (const { weight, matches } of preferences) if (matches(node)) sum += weight;
          return sum;
        },
        normalize: (scores) => normalizeToMax(scores),
      };
    },
    queueingHints: [
      {
        eventKinds: ['Node/Add', 'Node/UpdateLabel'],
        shouldRequeue: (info, event) => {
          if (!('node' in event) || event.node.after === undefined) return false;
          const { before, after } = event.node;
          return (
            matchesAllAffinity(info, after) && (before === undefined || !matchesAllAffinity(info, before))
          );
        },
      },
    ],
  };
}
