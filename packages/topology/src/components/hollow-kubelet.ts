import { addressList, defineComponent } from '../define-component.js';
import { groups } from '../groups.js';

/**
 * Describes how the hollow-kubelet component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const hollowKubelet = defineComponent({
  kind: 'hollow-kubelet',
  about: 'Simulates many nodes, whose pods become ready without running anything.',
  main: 'services/kubelet/dist/src/hollow-main.js',
  instanceCount: (topology) => topology.hollowKubelets ?? 0,
  calledKinds: ['apiserver'],
  identity: { user: (name) => `kubelab:${name}`, groups: [groups.hollowNodes] },
  ports: { wire: { hostPortOffset: 53, containerPort: 6500 } },
  flags: (context) => ({
    apiserver: addressList(context.peers('apiserver')),
    nodes: context.settings.hollowNodes,
    'kubernetes-version': context.topology.kubernetesVersion,
    // If the cluster also has real nodes, hollow nodes are tainted, so pods must opt in to them.
    taint: context.topology.nodes > 0 ? true : undefined,
  }),
  container: { ipLastByte: 90 },
  appearance: { zone: 'machine', task: 'simulates nodes' },
});
