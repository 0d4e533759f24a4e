import { addressList, defineComponent, observedList } from '../define-component.js';
import { groups } from '../groups.js';
import { logExportVariables } from '../otel-variables.js';

/**
 * Describes how the history component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const history = defineComponent({
  kind: 'history',
  about: 'Records incidents, logs, object changes, traces and resource usage, even during an outage.',
  main: 'services/history/dist/src/main.js',
  instanceCount: () => 1,
  isExemptFromFaults: true,
  calledKinds: [],
  identity: { user: () => 'kubelab:history', groups: [groups.operators] },
  ports: { wire: { hostPortOffset: 59, containerPort: 6500 } },
  flags: (context) => {
    const { peers, settings, dataDirectory, topology } = context;
    return {
      components: observedList(context),
      apiserver: addressList(peers('apiserver')),
      'data-dir': dataDirectory,
      'max-size': settings.historyMiB,
      'max-age': settings.historyHours,
      'proxy-mode': settings.proxyMode,
      compose: topology.containers === true && topology.machines === undefined ? true : undefined,
    };
  },
  process: { semiSpaceMiB: 2, needsPublicCas: true },
  container: {
    ipLastByte: 65,
    firstSwarmMachine: 2,
    hasDataVolume: true,
    envVariables: logExportVariables,
  },
  appearance: { zone: 'others', task: 'records incidents and logs' },
});
