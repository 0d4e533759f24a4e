// The entry point of the load balancer, which forwards published NodePorts from the user's machine to healthy
// nodes. The lists of apiservers and nodes can change while it runs. Wire is kubelab's internal RPC protocol.

import { runComponent } from '@kubelab/component';
import { parsePublishedPorts } from './load-balancer/published-ports.js';
import { startLoadBalancer } from './load-balancer/start.js';

void runComponent({
  component: 'load-balancer',
  about: 'Forwards TCP connections to the NodePorts of nodes that work.',
  example: '--apiserver apiserver-0:6444 --node-ports 30080-30099=127.0.0.1:30080 --nodes node-1,node-2',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    'node-ports': {
      kind: 'list',
      description:
        'FIRST-LAST=HOST:PORT,...: NodePorts to serve, and where users reach the first of each range',
    },
    nodes: { kind: 'list', isReloadable: true, description: 'names of the nodes that get connections' },
    host: { kind: 'string', description: 'address at which it listens for them', default: '0.0.0.0' },
    'kubelet-port': { kind: 'int', description: 'port for health checks of kubelets', default: '10250' },
    'kube-proxy-port': { kind: 'int', description: 'the same for kube-proxies', default: '10256' },
  },
  start: (world, config, flags) =>
    startLoadBalancer(world, {
      ...config,
      apiservers: flags.apiserver,
      publishedPorts: parsePublishedPorts(flags['node-ports']),
      nodeNames: flags.nodes,
      host: flags.host,
      healthPorts: { kubelet: flags['kubelet-port'], proxy: flags['kube-proxy-port'] },
    }),
});
