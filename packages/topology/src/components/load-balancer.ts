import { addressList, defineComponent } from '../define-component.js';
import { publishedNodePorts, rangeText } from '../node-ports.js';
import { kubeProxy } from './kube-proxy.js';
import { kubelet } from './kubelet.js';

/**
 * Describes how the load-balancer component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const loadBalancer = defineComponent({
  kind: 'load-balancer',
  about: 'Publishes Services on your machine: forwards each NodePort connection to a healthy node.',
  main: 'services/kube-proxy/dist/src/load-balancer-main.js',
  instanceCount: (topology) => (topology.nodePorts === undefined ? 0 : 1),
  // Nodes are not listed: the load balancer checks their health, but must start without waiting for them.
  calledKinds: ['apiserver'],
  identity: { user: () => 'kubelab:load-balancer' },
  ports: { wire: { hostPortOffset: 58, containerPort: 6500 } },
  flags: ({ topology, peers, publishedAddress }) => ({
    apiserver: addressList(peers('apiserver')),
    'node-ports': publishedNodePorts(topology)
      .map((range) => `${rangeText(range)}=${publishedAddress(range.first)}`)
      .join(','),
    nodes: peers('kubelet')
      .map(({ name }) => name)
      .join(','),
    'kubelet-port': String(kubelet.ports.wire.containerPort),
    'kube-proxy-port': String(kubeProxy.ports.wire.containerPort),
  }),
  process: { semiSpaceMiB: 2 },
  container: { ipLastByte: 15, publishedPorts: publishedNodePorts },
  appearance: { zone: 'clients', task: 'forwards to NodePorts' },
});
