import type { LookupResults, NodeFacts } from '@kubelab/chaos';

/**
 * Fakes the lookups with which the chaos engine resolves fault targets to pods, nodes and IP ranges. Every
 * target resolves to the pod db-0 or its node, node-1.
 */
export function fakeLookups(factOverrides: Partial<NodeFacts>): LookupResults {
  return {
    pods: (target) =>
      target.startsWith('pod/') ? [{ namespace: 'default', name: 'db-0', uid: 'u0', node: 'node-1' }] : [],
    nodes: () => ['node-1'],
    peers: (service) => (service === 'api' ? [{ range: '10.96.0.1', port: 443 }] : []),
    nodeFacts: (node) => ({
      ranges: [`10.244.${node.at(-1)}.0/24`],
      sharesNetwork: false,
      pods: [{ uid: 'u0', key: 'default/db-0', hasOwnNetwork: true, isRunning: true }],
      ...factOverrides,
    }),
  };
}
