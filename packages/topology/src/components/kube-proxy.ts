import { addressList, defineComponent } from '../define-component.js';

/**
 * Describes how the kube-proxy component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. A container with the
 * address 'machine' shares a node's network. ../contract.ts documents all fields.
 */
export const kubeProxy = defineComponent({
  kind: 'kube-proxy',
  about: 'Implements Services on a node: forwards each connection to one of their pods.',
  main: 'services/kube-proxy/dist/src/main.js',
  instanceCount: (topology) => topology.nodes,
  perNode: true,
  calledKinds: ['apiserver'],
  identity: { user: () => 'system:kube-proxy' },
  ports: { wire: { hostPortOffset: 101, hostPortStep: 2, containerPort: 10_256 } },
  flags: ({ index, network, settings, peers }) => ({
    apiserver: addressList(peers('apiserver')),
    'node-name': `node-${index}`,
    'node-ip': network.nodeIp(index),
    network: network.mode,
    'meeting-address': settings.proxyCoordinationAddress,
    'proxy-mode': settings.proxyMode,
    strict: settings.strict,
    'endpoint-delay': settings.endpointDelay,
    'load-balancer-ip': peers('load-balancer')[0]?.containerIp,
  }),
  // A smaller V8 semi-space fills up while connections are still open. The garbage collector then has to copy
  // their objects, which costs 25% more CPU time.
  process: { semiSpaceMiB: 4 },
  container: { ipLastByte: 'machine', capabilities: ['NET_ADMIN', 'NET_BIND_SERVICE'] },
  appearance: { zone: 'machine', task: 'routes Services', colour: 'blue' },
});
