import { type Node, type Taint, type Toleration, tolerates } from '@kubelab/api';
import type { Plugin, PreFilterResult } from '../framework/contract.js';
import { normalizeToMax } from '../framework/score-nodes.js';
import { type Status, unresolvable } from '../framework/status.js';
import { untoleratedTaint } from '../framework/tolerations.js';

const name = 'TaintToleration';
/** A thousand nodes may have the same taint, so statuses are cached. The cache is cleared when it is full. */
const statusCacheMax = 1_000;
const statusCache = new Map<string, Status>();
/**
 * Like Kubernetes, the message does not name the taint: a pod's owner may have no permission to read Nodes.
 */
const taintedStatus = unresolvable(name, 'node(s) had untolerated taint(s)');

function statusForTaint({ key, value, effect }: Taint): Status {
  const detail = `${key}${value ? `=${value}` : ''}:${effect}`;
  const cached = statusCache.get(detail);
  if (cached !== undefined) return cached;
  if (statusCache.size >= statusCacheMax) statusCache.clear();
  const status = { detail, ...taintedStatus };
  statusCache.set(detail, status);
  return status;
}

function countUntoleratedSoft(
  tolerations: readonly Toleration[],
  taints: readonly Taint[] | undefined,
): number {
  if (taints === undefined) return 0;
  let count = 0;
  for (const taint of taints) {
    if (
      taint.effect === 'PreferNoSchedule' &&
      !tolerations.some((toleration) => tolerates(toleration, taint))
    )
      count += 1;
  }
  return count;
}

/**
 * Filters out nodes with untolerated NoSchedule or NoExecute taints, and prefers nodes with fewer untolerated
 * PreferNoSchedule taints.
 */
export function taintToleration(): Plugin {
  return {
    name,
    preFilter: ({ pod }): PreFilterResult => {
      const tolerations = pod.spec?.tolerations ?? [];
      return {
        filter: {
          filter: ({ hardTaints }) => {
            // Hard taints are those with the effect NoSchedule or NoExecute.
            if (hardTaints === undefined) return undefined;
            const taint = untoleratedTaint(tolerations, hardTaints);
            return taint === undefined ? undefined : statusForTaint(taint);
          },
        },
      };
    },
    preScore: ({ pod }, nodes) => {
      // Skip scoring if no node has a PreferNoSchedule taint.
      if (nodes.every(({ softTaints }) => softTaints === undefined)) return undefined;
      const tolerations = pod.spec?.tolerations ?? [];
      return {
        score: ({ softTaints }) => countUntoleratedSoft(tolerations, softTaints),
        normalize: (scores) => normalizeToMax(scores, true),
      };
    },
    queueingHints: [
      {
        eventKinds: ['Node/Add', 'Node/UpdateTaint'],
        shouldRequeue: ({ pod }, event) => {
          const isTolerated = (node: Node | undefined) =>
            node !== undefined &&
            untoleratedTaint(pod.spec?.tolerations ?? [], node.spec?.taints) === undefined;
          return 'node' in event && isTolerated(event.node.after) && !isTolerated(event.node.before);
        },
      },
      { eventKinds: ['TargetPod/UpdateToleration'] },
    ],
  };
}
