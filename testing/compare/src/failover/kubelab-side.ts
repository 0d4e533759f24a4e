import { fileURLToPath } from 'node:url';
import type { Pod } from '@kubelab/api';
import { testCluster } from '@kubelab/e2e';
import { mustRun } from '@kubelab/e2e/run';
import type { ActiveFault, FailoverCluster } from './contract.js';

const victimNode = 'node-2';
/** Gives kubelab the same control plane layout as the Kubernetes cluster that it is compared with. */
const configFile = fileURLToPath(new URL('../../../failover-cluster.yaml', import.meta.url));

/** Starts the kubelab cluster of the failover comparison. Faults are injected with `kubelab chaos`. */
export async function startKubelab(proxyMode: string): Promise<FailoverCluster> {
  await mustRun('sh', ['-ec', 'ip link set lo up; sysctl -w net.ipv4.ip_forward=1']);
  const cluster = testCluster({ port: 6443, nodes: 3 });
  await cluster.up('--strict', '--runtime', 'namespace', '--config', configFile, '--proxy-mode', proxyMode);
  const inject = async (kind: string, target: string): Promise<ActiveFault> => {
    const { id, injectedAtMs: fromMs } = JSON.parse(
      await cluster.kubelab('chaos', 'inject', kind, target, '-o', 'json'),
    );
    return { fromMs, heal: () => cluster.kubelab('chaos', 'heal', id) };
  };
  const targetOf = ({ metadata }: Pod) => `pod/${metadata.namespace}/${metadata.name}`;
  return {
    kubeconfig: cluster.kubeconfig,
    victimNode,
    clientNode: 'node-3',
    crash: async (pod) => (await inject('kill', targetOf(pod))).fromMs,
    freeze: (pod) => inject('pause', targetOf(pod)),
    isolate: () => inject('isolate', victimNode),
    powerOff: () => inject('power-off', victimNode),
    stopApi: () => inject('stop', 'apiserver'),
    stop: cluster.remove,
  };
}
