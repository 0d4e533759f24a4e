import { addressList, defineComponent } from '../define-component.js';
import { programFlags } from '../program.js';

/**
 * Describes how the scheduler component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const scheduler = defineComponent({
  kind: 'scheduler',
  about: 'Chooses a node for each new pod.',
  main: 'services/scheduler/dist/src/main.js',
  instanceCount: (topology) => topology.electedInstances,
  usesLeaderElection: true,
  calledKinds: ['apiserver'],
  identity: { user: () => 'system:kube-scheduler' },
  ports: { wire: { hostPortOffset: 41, containerPort: 6500 } },
  flags: (context) => ({
    apiserver: addressList(context.peers('apiserver')),
    timings: context.settings.timings,
    strict: context.settings.strict,
    'kubernetes-version': context.topology.kubernetesVersion,
    config: context.settings.schedulerConfig,
    ...programFlags(context),
  }),
  process: { semiSpaceMiB: 4, heapGrowthPercent: 50 },
  container: { ipLastByte: 50, firstSwarmMachine: 3 },
  appearance: { zone: 'schedulers', task: 'chooses nodes', colour: 'green' },
});
