import { addressList, defineComponent, observedList } from '../define-component.js';
import { groups } from '../groups.js';

/**
 * Describes how the dashboard component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const dashboard = defineComponent({
  kind: 'dashboard',
  about: 'Serves the dashboard, which shows the messages between all other components.',
  main: 'services/dashboard/dist/src/main.js',
  instanceCount: () => 1,
  isExemptFromFaults: true,
  calledKinds: [],
  waitsFor: ['apiserver'],
  identity: { groups: [groups.operators], servesUsers: true },
  ports: {
    wire: { hostPortOffset: 57, containerPort: 6500 },
    secure: {
      hostPortOffset: 55,
      containerPort: 8443,
      isExposed: true,
      envVariable: 'KUBELAB_DASHBOARD_PORT',
    },
    // HTTP, for browsers on this machine.
    plain: { hostPortOffset: 56, containerPort: 8080, envVariable: 'KUBELAB_DASHBOARD_PLAIN_PORT' },
  },
  flags: (context) => ({
    'secure-listen': context.listenAddress('secure'),
    'plain-listen': context.listenAddress('plain'),
    apiserver: addressList(context.peers('apiserver', 'secure')),
    components: observedList(context),
    'data-dir': context.dataDirectory,
  }),
  container: { ipLastByte: 70, hasDataVolume: true },
  appearance: { zone: 'others', task: 'serves the dashboard' },
});
