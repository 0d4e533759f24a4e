import type { Node, Pod } from '@kubelab/api';
import t from 'tap';
import { chosenNodeOrMessage, createCluster } from './support.js';

export interface FilterCase {
  readonly title: string;
  /** The pod to schedule. */
  readonly incomingPod: Pod;
  readonly nodes: readonly Node[];
  /** Pods that are already bound. */
  readonly boundPods?: readonly Pod[];
  /** The expected node name or failure message. */
  readonly expected: string;
  readonly config?: string;
}

export const noNodesMessage = (nodes: number, reasons: string) =>
  `0/${nodes} nodes are available: ${reasons}.`;

export function testFilterCases(cases: readonly FilterCase[]): void {
  for (const { title, incomingPod, nodes, boundPods, expected, config } of cases) {
    t.test(title, async (t) => {
      const options = {
        nodes,
        ...(boundPods === undefined ? {} : { pods: boundPods }),
        ...(config === undefined ? {} : { config }),
      };
      t.equal(chosenNodeOrMessage(createCluster(options).schedule(incomingPod)), expected);
    });
  }
}
