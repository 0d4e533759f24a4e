import { type Toleration, tolerates } from '@kubelab/api';
import type { Plugin, PreFilterResult } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'NodeUnschedulable';
const cordonedStatus = unresolvable(name, 'node(s) were unschedulable');
const cordonTaint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

const toleratesCordon = (tolerations: readonly Toleration[] | undefined) =>
  (tolerations ?? []).some((toleration) => tolerates(toleration, cordonTaint));

/**
 * Rejects cordoned nodes, except for pods that tolerate the corresponding taint. In the queueing hints,
 * `TargetPod` is the rejected pod itself.
 */
export function nodeUnschedulable(): Plugin {
  return {
    name,
    preFilter: ({ pod }): PreFilterResult | undefined => {
      if (toleratesCordon(pod.spec?.tolerations)) return undefined;
      return { filter: { filter: ({ unschedulable }) => (unschedulable ? cordonedStatus : undefined) } };
    },
    queueingHints: [
      {
        eventKinds: ['Node/Add', 'Node/UpdateTaint'],
        shouldRequeue: (_pod, event) =>
          'node' in event &&
          event.node.after?.spec?.unschedulable !== true &&
          (event.node.before === undefined || event.node.before.spec?.unschedulable === true),
      },
      {
        eventKinds: ['TargetPod/UpdateToleration'],
        shouldRequeue: (_info, event) =>
          'pod' in event && toleratesCordon(event.pod.after?.spec?.tolerations),
      },
    ],
  };
}
