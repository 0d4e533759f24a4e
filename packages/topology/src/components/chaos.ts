import { addressList, defineComponent, memberList } from '../define-component.js';
import { groups } from '../groups.js';

/**
 * Describes how the chaos component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const chaos = defineComponent({
  kind: 'chaos',
  about: 'Injects and heals faults on request, and checks what clients observed during them.',
  main: 'services/chaos/dist/src/main.js',
  instanceCount: () => 1,
  isExemptFromFaults: true,
  calledKinds: ['apiserver'],
  identity: { user: (name) => `kubelab:${name}`, groups: [groups.operators] },
  ports: { wire: { hostPortOffset: 54, containerPort: 6500, envVariable: 'KUBELAB_CHAOS_PORT' } },
  flags: (context) => ({
    components: memberList(context.otherInstances().filter(({ kind }) => kind !== 'dashboard')),
    apiserver: addressList(context.peers('apiserver')),
    supervisor: context.settings.supervisor,
    'data-dir': context.dataDirectory,
  }),
  container: { ipLastByte: 60, firstSwarmMachine: 3, hasDataVolume: true },
  appearance: { zone: 'others', task: 'injects faults' },
});
