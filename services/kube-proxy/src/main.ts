// The entry point of kube-proxy. Wire is kubelab's internal RPC protocol. Through `--meeting-address`, the
// kube-proxies of one machine notify each other when a shared Service address becomes free.

import { FlagError, runComponent } from '@kubelab/component';
import { requireKernelSupport } from './nftables/sample-rules.js';
import { startKubeProxy } from './start.js';

void runComponent({
  component: 'kube-proxy',
  about: "Serves the cluster's Services on one node.",
  example: '--apiserver 127.0.0.1:6454 --node-name node-1 --node-ip 127.32.0.1',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    'node-name': { kind: 'string', description: 'name of the node' },
    'node-ip': { kind: 'list', description: "the node's InternalIP, or one of each IP family" },
    network: { kind: 'string', description: 'loopback or interface', default: 'loopback' },
    'proxy-mode': {
      kind: 'string',
      description: 'userspace, or nftables for pods with a network of their own',
      default: 'userspace',
    },
    'load-balancer-ip': {
      kind: 'list',
      description: 'addresses of load balancers, so that traces do not take them for clients',
      default: '',
    },
    'meeting-address': {
      kind: 'addresses',
      description:
        'HOST:PORT at which the kube-proxies of one machine meet, if they share the addresses of Services',
      default: '',
    },
  },
  start: async (world, config, flags) => {
    const { network } = flags;
    if (network !== 'loopback' && network !== 'interface')
      throw new FlagError(`--network must be loopback or interface, not '${network}'`);
    const proxyMode = flags['proxy-mode'];
    if (proxyMode !== 'userspace' && proxyMode !== 'nftables')
      throw new FlagError(`--proxy-mode must be userspace or nftables, not '${proxyMode}'`);
    if (proxyMode === 'nftables' && flags['node-ip'][0]?.startsWith('127.') === true)
      throw new FlagError(
        '--proxy-mode nftables needs pods with a network of their own: the kernel translates no loopback addresses. Use --runtime namespace, or --proxy-mode userspace',
      );
    // On the loopback network, `kubelab up` has already checked the kernel. In Docker Compose, the setup
    // container lacks the privileges for that check, so it runs here.
    if (proxyMode === 'nftables' && network === 'interface') await requireKernelSupport(world);
    return startKubeProxy(world, {
      ...config,
      apiservers: flags.apiserver,
      nodeName: flags['node-name'],
      nodeIp: flags['node-ip'][0] ?? '',
      nodeIpv6: flags['node-ip'][1],
      network,
      proxyMode,
      loadBalancerIps: flags['load-balancer-ip'],
      coordinationAddress: flags['meeting-address'][0],
    });
  },
});
