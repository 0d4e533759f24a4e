import type { Plugin, PreFilterResult } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'NodeName';
const nameMismatch = unresolvable(name, "node(s) didn't match the requested node name");

/**
 * Filters out every node except the one in spec.nodeName. The scheduler never queues a pod that has a
 * nodeName, so this plugin matters only for the dry runs of `kubelab why -f`.
 */
export function nodeName(): Plugin {
  return {
    name,
    preFilter: ({ pod }): PreFilterResult | undefined => {
      const requestedName = pod.spec?.nodeName ?? '';
      if (requestedName === '') return undefined;
      return { filter: { filter: (node) => (node.name === requestedName ? undefined : nameMismatch) } };
    },
    queueingHints: [
      {
        eventKinds: ['Node/Add'],
        shouldRequeue: ({ pod }, event) =>
          'node' in event && event.node.after?.metadata.name === pod.spec?.nodeName,
      },
    ],
  };
}
