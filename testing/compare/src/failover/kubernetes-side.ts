import type { Pod } from '@kubelab/api';
import { startRealCluster } from '@kubelab/e2e';
import type { ActiveFault, FailoverCluster } from './contract.js';

const ctr = 'ctr -n k8s.io';

/**
 * Starts the real Kubernetes cluster of the failover comparison. `binaryFolder` contains kubelet and
 * kube-proxy.
 */
export async function startKubernetes(binaryFolder: string): Promise<FailoverCluster> {
  const { kubeconfig, controlPlane, nodes, stop } = await startRealCluster(binaryFolder, {
    nodeCount: 3,
    tuning: 'default',
  });
  const [, victim, client] = nodes;
  if (victim === undefined || client === undefined) throw new Error('expected three nodes');
  for (const node of nodes)
    await node.shell(`${ctr} images tag docker.io/library/node:22-alpine docker.io/kubelab/node:latest`);
  const sendSignal = async ({ status }: Pod, signalName: string) => {
    const containerId = status?.containerStatuses?.[0]?.containerID?.replace('containerd://', '');
    return Number(await victim.shell(`date +%s%3N; ${ctr} tasks kill --signal ${signalName} ${containerId}`));
  };
  const isolate = async (): Promise<ActiveFault> => {
    const fromMs = Date.now();
    await victim.setConnected(false);
    return { fromMs, heal: () => victim.setConnected(true) };
  };
  return {
    kubeconfig,
    victimNode: victim.name,
    clientNode: client.name,
    crash: (pod) => sendSignal(pod, 'SIGKILL'),
    freeze: async (pod) => ({
      fromMs: await sendSignal(pod, 'SIGSTOP'),
      heal: () => sendSignal(pod, 'SIGCONT'),
    }),
    isolate,
    powerOff: async () => {
      // The node is disconnected first, so that no peer sees its connections close.
      const { fromMs, heal } = await isolate();
      await victim.shell(`kill -KILL $(cat /run/kubelet.pid /run/kube-proxy.pid)
        for id in $(${ctr} tasks list --quiet); do ${ctr} tasks kill --signal SIGKILL $id; done`);
      return { fromMs, heal: () => heal().then(victim.boot) };
    },
    // The controllers stop too, as they would after losing their leader election lease.
    stopApi: async () => ({ fromMs: Date.now(), heal: await controlPlane.interrupt() }),
    stop,
  };
}
