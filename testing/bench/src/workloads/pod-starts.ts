import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Deployment, deploymentKind, type Pod, podKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { listProcesses } from '../containers/process-tree.js';
import { median } from '../median.js';
import type { BenchCluster } from './bench-cluster.js';
import { measurePodTimes } from './pod-times.js';
import { readProcessMetrics } from './process-metrics.js';

const singlePodRounds = 11;
const execRounds = 11;
const deletionPollMs = 100;
/** A pause after a pod is Ready, while its server finishes loading and controllers write statuses. */
const settleMs = 500;

/** A running single-node cluster on which `image` is already present. */
export interface StartedNode {
  readonly cluster: BenchCluster;
  readonly image: string;
  /**
   * The folder of the node's containerd. It appears in the command lines of containerd and its shims, and is
   * used to find those processes.
   */
  readonly containerdFolder?: string;
}

export interface PodStarts {
  /** The time from creating a one-pod Deployment until the pod has passed its readiness probe. */
  readonly oneReadyMs: number;
  /** Like `oneReadyMs`, for a pod without a readiness probe, as created by `kubectl create deployment`. */
  readonly oneStartedMs: number;
  /** How many pods were started at once. */
  readonly manyPods: number;
  /** The time until all pods that were started at once are Ready. */
  readonly manyReadyMs: number;
  /** The memory of the pod's processes, with shared pages divided among their users. */
  readonly bytesPerPod: number;
  /** CPU time of the kubelet, containerd and all that they started, while many pods became ready. */
  readonly cpuSecondsPerPod: number;
  /** `kubectl exec POD -- true` without the time of `kubectl get pod`. Undefined without kubectl. */
  readonly execMs: number | undefined;
}

/**
 * Measures pod startup on one node, excluding image pulls: first one pod at a time, then many pods at once.
 */
export async function measurePodStarts(node: StartedNode, manyPods: number): Promise<PodStarts> {
  const { cluster, image } = node;
  const client = await cluster.connect();
  const timeSinglePod = async (name: string, hasProbe: boolean) =>
    (await measurePodTimes(client, { name, pods: 1, hasProbe, image })).allReadyMs;
  await timeSinglePod('first', true); // Warms up the log writer and the page cache.
  const probedTimesMs: number[] = [];
  const unprobedTimesMs: number[] = [];
  for (let index = 0; index < singlePodRounds; index += 1) {
    unprobedTimesMs.push(await timeSinglePod(`plain-${index}`, false));
    await sleep(settleMs);
    probedTimesMs.push(await timeSinglePod(`one-${index}`, true));
    await sleep(settleMs);
  }
  const execMs = await measureExec(cluster, client);
  await deleteDeployments(client);
  const bytesBefore = await readPodMemoryBytes(node);
  const secondsBefore = await readNodeCpuSeconds(node);
  const batchTimes = await measurePodTimes(client, { name: 'many', pods: manyPods, hasProbe: true, image });
  const cpuSecondsPerPod = ((await readNodeCpuSeconds(node)) - secondsBefore) / manyPods;
  const bytesPerPod = ((await readPodMemoryBytes(node)) - bytesBefore) / manyPods;
  const batchMetrics = { manyPods, manyReadyMs: batchTimes.allReadyMs, bytesPerPod, cpuSecondsPerPod };
  return {
    oneReadyMs: median(probedTimesMs),
    oneStartedMs: median(unprobedTimesMs),
    ...batchMetrics,
    execMs,
  };
}

async function deleteDeployments(client: Client): Promise<void> {
  const [deployments, pods] = [client.for<Deployment>(deploymentKind), client.for<Pod>(podKind)];
  const namespace = 'default';
  for (const { metadata } of (await deployments.list({ namespace })).items)
    await deployments.delete({ namespace, name: metadata.name });
  while ((await pods.list({ namespace })).items.length > 0) await sleep(deletionPollMs);
}

async function measureExec(cluster: BenchCluster, client: Client): Promise<number | undefined> {
  const [pod] = (await client.for<Pod>(podKind).list({ namespace: 'default' })).items;
  const name = pod?.metadata.name ?? '';
  const timeOneCall = (...args: readonly string[]): number | undefined => {
    const startedAtMs = performance.now();
    const result = spawnSync('kubectl', ['--kubeconfig', cluster.processes.kubeconfig, ...args]);
    return result.status === 0 ? performance.now() - startedAtMs : undefined;
  };
  const timeKubectl = (...args: readonly string[]) =>
    Array.from({ length: execRounds }, () => timeOneCall(...args)).flatMap((ms) => ms ?? []);
  const [execTimesMs, getTimesMs] = [
    timeKubectl('exec', name, '--', 'true'),
    timeKubectl('get', 'pod', name),
  ];
  return execTimesMs.length === 0 ? undefined : Math.max(0, median(execTimesMs) - median(getTimesMs));
}

/** The kubelet and containerd, and the processes that they and their children have started. */
async function listNodeProcesses({ cluster, containerdFolder }: StartedNode) {
  const kubeletPids = (await cluster.processes.components()).flatMap(({ kind, pid }) =>
    kind === 'kubelet' ? [pid] : [],
  );
  const processesByPid = listProcesses();
  const entries = [...processesByPid.values()];
  // A shim daemonizes, so only its command line shows which runtime it belongs to.
  const containerdProcesses = entries.filter(
    ({ command }) => containerdFolder !== undefined && command.includes(containerdFolder),
  );
  const daemons = new Set([
    ...kubeletPids,
    ...containerdProcesses.filter(({ parentPid }) => parentPid === process.pid).map(({ pid }) => pid),
  ]);
  const rootPids = new Set([...daemons, ...containerdProcesses.map(({ pid }) => pid)]);
  const belongsToNode = (pid: number): boolean =>
    rootPids.has(pid) || (pid > 1 && belongsToNode(processesByPid.get(pid)?.parentPid ?? 0));
  return {
    daemons: entries.filter(({ pid }) => daemons.has(pid)),
    descendants: entries.filter(({ pid }) => belongsToNode(pid) && !daemons.has(pid)),
  };
}

async function readNodeCpuSeconds(node: StartedNode): Promise<number> {
  const { daemons, descendants } = await listNodeProcesses(node);
  return [...daemons, ...descendants].reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
}

/** The memory of everything that the kubelet and containerd have started. */
async function readPodMemoryBytes(node: StartedNode): Promise<number> {
  let bytes = 0;
  for (const { pid } of (await listNodeProcesses(node)).descendants) {
    try {
      bytes += readProcessMetrics(pid).proportionalBytes;
    } catch {
      // The process has exited.
    }
  }
  return bytes;
}
