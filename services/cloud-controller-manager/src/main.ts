import { resolve } from 'node:path';
import { FlagError, runComponent } from '@kubelab/component';
import type { IngressNodePorts } from './ingress/service.js';
import { createRemotePortCheck, tryPort } from './machine/try-port.adapter.js';
import { startCloudControllerManager } from './start.js';

void runComponent({
  component: 'cloud-controller-manager',
  about:
    'Provides load balancers for Services, serves Ingresses, provisions disks, and keeps Nodes in sync with their machines.',
  example: '--apiserver 127.0.0.1:6454 --load-balancer-cidr 127.160.0.0/16',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    'load-balancer-cidr': {
      kind: 'cidrs',
      description: 'addresses for Services of type LoadBalancer, or a range of each IP family',
    },
    nodes: {
      kind: 'list',
      isReloadable: true,
      description:
        'names of all nodes; a Node that is missing here is deleted (default: nodes may come and go)',
      default: '',
    },
    'disk-dir': {
      kind: 'path',
      description:
        'directory that all nodes share, for the StorageClass "disk" (default: there is no such class)',
      default: '',
    },
    'ingress-host': {
      kind: 'string',
      description: 'address of this machine at which Ingresses are served, for all kube-proxies',
      default: '127.0.0.1',
    },
    'ingress-node-ports': {
      kind: 'list',
      description: 'the NodePorts of Ingresses for HTTP and HTTPS: 31080,31443',
      default: '',
    },
    'has-standby': {
      kind: 'boolean',
      isReloadable: true,
      description: 'use a short Lease while there are Ingresses, so that another instance takes over quickly',
    },
    'egress-socket': {
      kind: 'path',
      description:
        'Unix socket of a process that checks whether a port is free outside this network namespace',
      default: '',
    },
    network: {
      kind: 'string',
      description: 'loopback if all nodes share this machine, or interface if each has its own addresses',
      default: 'loopback',
    },
  },
  start: (world, config, flags) => {
    const { network, apiserver: apiservers, 'load-balancer-cidr': range } = flags;
    if (network !== 'loopback' && network !== 'interface')
      throw new FlagError(`--network must be loopback or interface, not '${network}'`);
    const egressSocketPath = flags['egress-socket'];
    const loadBalancers =
      network === 'loopback'
        ? { range, tryPort: egressSocketPath === '' ? tryPort : createRemotePortCheck(egressSocketPath) }
        : { range };
    return startCloudControllerManager(world, {
      ...config,
      apiservers,
      loadBalancers,
      nodes: flags.nodes,
      disks:
        flags['disk-dir'] === ''
          ? undefined
          : { world, directory: resolve(flags['disk-dir']), instance: config.name },
      ingressHost: flags['ingress-host'],
      ingressNodePorts: parseNodePorts(flags['ingress-node-ports']),
      hasStandby: flags['has-standby'],
    });
  },
});

function parseNodePorts(flagValues: readonly string[]): IngressNodePorts | undefined {
  if (flagValues.length === 0) return undefined;
  if (!/^\d{5},\d{5}$/.test(flagValues.join(',')))
    throw new FlagError(
      `--ingress-node-ports must be two ports like 31080,31443, not '${flagValues.join(',')}'`,
    );
  return { http: Number(flagValues[0]), https: Number(flagValues[1]) };
}
