import type { Plugin, PreFilterResult } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'NodeName';
const nameMismatch = unresolvable(name, "node(s) didn't match the requested node name");

/** Checks spec.nodeName. Only relevant for `kubelab why -f`, because pods with a node are never queued. */
export function nodeName(): Plugin {
  return {
    name,
    preFilter: ({ pod }): PreFilterResult | undefined => {
      const wanted = pod.spec?.nodeName ?? '';
      if (wanted === '') return undefined;
      return { filter: { filter: (node) => (node.name === wanted ? undefined : nameMismatch) } };
    },
    hints: [
      {
        on: ['Node/Add'],
        helps: ({ pod }, event) => 'node' in event && event.node.after?.metadata.name === pod.spec?.nodeName,
      },
    ],
  };
}
