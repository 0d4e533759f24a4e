// The entry point of the hollow kubelet, which simulates many nodes in one process.

import { FlagError, runComponent } from '@kubelab/component';
import { hollowNodesMax } from './hollow/hollow-nodes.js';
import { startHollowKubelet } from './hollow/start.js';

void runComponent({
  component: 'hollow-kubelet',
  about: 'Simulates the kubelets of many nodes, whose pods run no processes.',
  example: '--apiserver 127.0.0.1:6454 --nodes 1000',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    nodes: { kind: 'int', description: 'number of nodes, named hollow-0, hollow-1, ...' },
    'node-ip': {
      kind: 'string',
      description: 'InternalIP of every node: the address of this process',
      default: '127.0.0.1',
    },
    'node-cpu': { kind: 'string', description: 'allocatable amount for each node', default: '32' },
    'node-memory': { kind: 'string', description: 'allocatable amount for each node', default: '256Gi' },
    'node-ephemeral-storage': {
      kind: 'string',
      description: 'allocatable amount for each node',
      default: '1Ti',
    },
    'node-pods': { kind: 'string', description: 'allocatable amount for each node', default: '110' },
    taint: { kind: 'boolean', description: 'taint each node with hollow.kubelab.dev/node=hollow:NoSchedule' },
    'start-delay-ms': {
      kind: 'int',
      description: "delay between a pod's binding and its start; hollow.kubelab.dev/start-delay overrides it",
      default: '0',
    },
    'container-restart-backoff-ms': {
      kind: 'int',
      description: 'initial back-off before a container is restarted; it doubles up to 300 s',
      default: '10000',
    },
    events: { kind: 'boolean', description: 'write pod Events, three for each container' },
  },
  start: (world, config, flags) => {
    const { nodes } = flags;
    if (nodes < 1 || nodes > hollowNodesMax)
      throw new FlagError(`--nodes must be from 1 to ${hollowNodesMax}, not ${nodes}`);
    return startHollowKubelet(world, {
      ...config,
      apiservers: flags.apiserver,
      nodes,
      nodeIp: flags['node-ip'],
      capacity: {
        cpu: flags['node-cpu'],
        memory: flags['node-memory'],
        'ephemeral-storage': flags['node-ephemeral-storage'],
        pods: flags['node-pods'],
      },
      tainted: flags.taint,
      startDelayMs: flags['start-delay-ms'],
      containerRestartBackoffMs: flags['container-restart-backoff-ms'],
      withEvents: flags.events,
    });
  },
});
