import { hostPortsConflict } from '@kubelab/api';
import type { Plugin, PreFilterResult } from '../framework/contract.js';
import { createPodInfo } from '../framework/pod-info.js';
import { unschedulable } from '../framework/status.js';

const name = 'NodePorts';
const portConflict = unschedulable(name, "node(s) didn't have free ports for the requested pod ports");

/** Allows each combination of hostPort, protocol and address only once per node. */
export function nodePorts(): Plugin {
  return {
    name,
    preFilter: ({ hostPorts }): PreFilterResult | undefined => {
      if (hostPorts.length === 0) return undefined;
      return {
        filter: {
          filter: (node) => (hostPortsConflict(hostPorts, node.hostPorts) ? portConflict : undefined),
        },
      };
    },
    queueingHints: [
      {
        eventKinds: ['AssignedPod/Delete'],
        shouldRequeue: ({ hostPorts }, event) =>
          'pod' in event &&
          event.pod.before !== undefined &&
          hostPortsConflict(hostPorts, createPodInfo(event.pod.before).hostPorts),
      },
      { eventKinds: ['Node/Add'] },
    ],
  };
}
