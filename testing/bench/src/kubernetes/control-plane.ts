import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@kubelab/e2e';
import type { ApiCluster } from '../api/api-cluster.js';
import { runLoad } from '../api/rows.js';
import { watchBoundPods } from './bound-pods.js';
import { type Measurement, measureMemory, type Suite } from './measurement.js';

const nodeCount = 500;
/** Each pod requests one CPU, so the pods of the Deployment `low` fill all nodes. */
const podsPerNode = 10;
const namespaceObjectCount = 5_000;
const waitOptions = { timeoutMs: 900_000, everyMs: 20 };
const containers = [{ name: 'c', image: 'app', resources: { requests: { cpu: '1', memory: '64Mi' } } }];

/** Starts a control plane, and fills its Nodes. They have no kubelets, so pods are bound but never start. */
export const boundPodsSuite: Suite = async function* (cluster) {
  const startedAtMs = performance.now();
  await cluster.startControlPlane();
  yield elapsedMeasurement(startedAtMs, 'control plane: start to first response');
  await addNodes(cluster, 0, 1);
  await deploy(cluster, 'first', 1, { containers: [{ name: 'c', image: 'app' }] });
  yield elapsedMeasurement(startedAtMs, 'control plane: start to first bound pod');
  await waitUntilIdle(cluster);
  yield measureMemory('control plane: memory when idle', cluster.pids);

  await addNodes(cluster, 1, nodeCount);
  yield await measureDuration(cluster, '5,000 pods of a Deployment created and bound on 500 nodes', () =>
    deploy(cluster, 'low', nodeCount * podsPerNode, { containers, terminationGracePeriodSeconds: 0 }),
  );
  yield measureMemory('control plane: memory with these pods', cluster.pids);
};

/**
 * The control plane part of the comparison with Kubernetes: startup, scheduling, preemption and namespace
 * deletion.
 */
export const controlPlaneSuite: Suite = async function* (cluster, seconds) {
  yield* boundPodsSuite(cluster, seconds);

  await createObject(cluster, '/apis/scheduling.k8s.io/v1/priorityclasses', {
    metadata: { name: 'high' },
    value: 1_000,
  });
  yield await measureDuration(cluster, '500 pods preempt others and are bound', () =>
    deploy(cluster, 'high', nodeCount, { containers, priorityClassName: 'high' }),
  );

  const namespacePath = '/api/v1/namespaces/full';
  await createObject(cluster, '/api/v1/namespaces', { metadata: { name: 'full' } });
  await runLoad(32, { count: namespaceObjectCount }, (n) =>
    createObject(cluster, `${namespacePath}/${n % 2 === 0 ? 'configmaps' : 'secrets'}`, {
      metadata: { name: `o-${n}` },
      data: { key: 'dmFsdWU=' },
    }),
  );
  yield await measureDuration(cluster, 'a namespace of 5,000 objects is deleted', async () => {
    await cluster.call('DELETE', namespacePath);
    await until(
      'the namespace is gone',
      async () => (await cluster.call('GET', namespacePath)).code === 404,
      waitOptions,
    );
  });
};

function elapsedMeasurement(startedAtMs: number, name: string): Measurement {
  return { name, value: (performance.now() - startedAtMs) / 1000, unit: ' s' };
}

async function measureDuration(
  cluster: ApiCluster,
  name: string,
  work: () => Promise<void>,
): Promise<Measurement> {
  await waitUntilIdle(cluster);
  const startedAtMs = performance.now();
  await work();
  return elapsedMeasurement(startedAtMs, name);
}

/**
 * Waits for the Events and status updates left over from one measurement, so that they do not slow down the
 * next.
 */
async function waitUntilIdle(cluster: ApiCluster): Promise<void> {
  const isIdle = async () => {
    const cpuBeforeMs = cluster.totalCpuMs();
    await sleep(1_000);
    // The control plane counts as idle below 15% of one CPU.
    return cluster.totalCpuMs() - cpuBeforeMs < 150;
  };
  await until('the control plane is idle', isIdle, waitOptions);
}

async function createObject(cluster: ApiCluster, path: string, object: object): Promise<void> {
  const { code, body } = await cluster.call('POST', path, object);
  if (code !== 201) throw new Error(`POST ${path}: ${code} ${body}`);
}

/** Resolves when the controller-manager has removed the taints of the new nodes. */
async function addNodes(cluster: ApiCluster, from: number, to: number): Promise<void> {
  const capacity = { cpu: String(podsPerNode), memory: '32Gi', pods: '110' };
  const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: new Date().toISOString() }];
  await runLoad(16, { count: to - from }, (n) => {
    const name = `node-${from + n}`;
    const metadata = { name, labels: { 'kubernetes.io/hostname': name } };
    return createObject(cluster, '/api/v1/nodes', {
      metadata,
      status: { capacity, allocatable: capacity, conditions },
    });
  });
  const areSchedulable = async () =>
    !(await cluster.call('GET', '/api/v1/nodes')).body.includes('NoSchedule');
  await until('the nodes take pods', areSchedulable, waitOptions);
}

/** Creates a Deployment, and resolves when a watch has seen each of its pods on a node. */
async function deploy(cluster: ApiCluster, app: string, replicas: number, spec: object): Promise<void> {
  const boundPods = await watchBoundPods(cluster, app);
  await createObject(cluster, '/apis/apps/v1/namespaces/default/deployments', {
    metadata: { name: app },
    spec: { replicas, selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } },
  });
  await until(`${replicas} pods are bound`, async () => (await boundPods.count()) >= replicas, waitOptions);
  boundPods.stop();
}
