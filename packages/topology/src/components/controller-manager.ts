import { addressList, defineComponent } from '../define-component.js';
import { programFlags } from '../program.js';

/**
 * Describes how the controller-manager component runs as a process or a container, and how the dashboard
 * shows it (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts
 * documents all fields.
 */
export const controllerManager = defineComponent({
  kind: 'controller-manager',
  about: 'Runs the controllers, which move the actual state of the cluster toward the desired state.',
  main: 'services/controller-manager/dist/src/main.js',
  instanceCount: (topology) => topology.electedInstances,
  usesLeaderElection: true,
  calledKinds: ['apiserver'],
  identity: { user: () => 'system:kube-controller-manager', sharedKeys: ['sa.key', 'ca.key'] },
  ports: { wire: { hostPortOffset: 31, containerPort: 6500 } },
  flags: (context) => ({
    apiserver: addressList(context.peers('apiserver')),
    'service-account-private-key-file': context.pkiFile('sa.key'),
    // The cluster's CA also signs approved certificate requests.
    'cluster-signing-cert-file': context.pkiFile('ca.crt'),
    'cluster-signing-key-file': context.pkiFile('ca.key'),
    timings: context.settings.timings,
    strict: context.settings.strict,
    'kubernetes-version': context.topology.kubernetesVersion,
    'local-volume-dir': context.settings.volumeDirectory,
    ...programFlags(context),
  }),
  process: { semiSpaceMiB: 4, heapGrowthPercent: 50 },
  container: { ipLastByte: 40, firstSwarmMachine: 2 },
  appearance: { zone: 'controllers', task: 'runs controllers', colour: 'magenta' },
});
