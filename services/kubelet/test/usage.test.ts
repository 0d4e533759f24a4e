import type { Pod } from '@kubelab/api';
import type { UsageSample } from '@kubelab/history/usage';
import { createTelemetry } from '@kubelab/telemetry';
import t from 'tap';
import { parseInterfaces } from '../src/machine/interfaces.adapter.js';
import { readMachine } from '../src/machine/machine.adapter.js';
import type { ContainerStatus } from '../src/runtime/cri.js';
import { readCgroupDetails } from '../src/runtime/namespace/cgroups/cgroup-details.js';
import { StatsCollector } from '../src/stats/collector.js';
import { formatMetricFamily } from '../src/stats/exposition.js';
import { type Counters, computeRates, workloadOf } from '../src/stats/usage-rates.js';
import { UsageSampler } from '../src/stats/usage-sampler.js';
import {
  eventually,
  freshDirectory,
  log,
  mainContainerStatus,
  PodApi,
  shellPod,
  startKubelet,
  world,
} from './cluster.js';

interface ContainerSample {
  readonly pod: string;
  readonly attempt: number;
  /** Total CPU time. Omitted for a container that has exited. */
  readonly cpuSeconds?: number;
  /** The total number of network bytes that the pod has received. */
  readonly receivedBytes?: number;
}

/** Builds a node's cumulative usage counters at the time `seconds`, with one container per pod. */
function makeCounters(seconds: number, samples: readonly ContainerSample[]): Counters {
  const idOf = ({ pod, attempt }: ContainerSample) => `${pod}_main_${attempt}`;
  const times = { createdAtMs: 1, startedAtMs: 1, finishedAtMs: 0 };
  const commonFields = { name: 'main', image: 'app', ...times };
  const usageOf = (cpuSeconds: number) => ({
    cpuNanoSeconds: cpuSeconds * 1e9,
    cpuNanoCores: 0,
    memoryBytes: 100,
  });
  const statusOf = (sample: ContainerSample): ContainerStatus => ({
    ...commonFields,
    id: idOf(sample),
    podSandboxId: sample.pod,
    attempt: sample.attempt,
    state: sample.cpuSeconds === undefined ? 'CONTAINER_EXITED' : 'CONTAINER_RUNNING',
    exitCode: 0,
    reason: '',
    message: '',
    logPath: '',
  });
  const pods = samples.map((sample) => ({
    ...podRefOf(sample.pod),
    startedAtMs: 0,
    containers:
      sample.cpuSeconds === undefined
        ? []
        : [{ ...commonFields, ...usageOf(sample.cpuSeconds), id: idOf(sample), processes: 1 }],
  }));
  const machine = { cpus: 4, memoryBytes: 4_000, availableMemoryBytes: 0, freeDiskBytes: 0 };
  const kubelet = { ...usageOf(seconds / 10), startedAtMs: 5 };
  return {
    atMs: seconds * 1_000,
    snapshot: { nodeName: 'node-1', timeMs: 0, kubelet, machine, pods },
    containers: samples.map(statusOf),
    networks: samples.flatMap(({ pod, receivedBytes }) =>
      receivedBytes === undefined
        ? []
        : [
            {
              podSandboxId: pod,
              interfaces: [
                {
                  name: 'eth0',
                  received: { bytes: receivedBytes, errors: 0 },
                  sent: { bytes: 0, errors: 0 },
                },
              ],
            },
          ],
    ),
    nodeInterface: undefined,
  };
}

const podRefOf = (name: string) => ({ uid: name, name, namespace: 'default', workload: '' });

t.test('the usage of pods and of the node is computed from two samples', async (t) => {
  const previousCounters = makeCounters(100, [
    { pod: 'steady', attempt: 0, cpuSeconds: 50, receivedBytes: 1_000 },
    { pod: 'restarted', attempt: 3, cpuSeconds: 9 },
    { pod: 'crashing', attempt: 1 },
  ]);
  const currentCounters = makeCounters(110, [
    { pod: 'steady', attempt: 0, cpuSeconds: 55, receivedBytes: 3_000 },
    { pod: 'restarted', attempt: 5, cpuSeconds: 1 },
    { pod: 'crashing', attempt: 1 },
    { pod: 'done', attempt: 0 },
  ]);
  const boundPod = (name: string, phase: string): Pod => {
    const pod = shellPod(name, '', {}, { resources: { requests: { cpu: '1500m', memory: '1k' } } });
    return Object.assign(pod, { metadata: { name, uid: name }, status: { phase } });
  };
  // `initialSamples` are taken when a container starts. The pod `brief` started and exited between the two
  // periodic samples.
  const input = {
    previousCounters,
    currentCounters,
    initialSamples: [{ id: 'brief_main_0', pod: podRefOf('brief'), cpuNanoSeconds: 3e9, memoryBytes: 70 }],
    podIdentities: ['steady', 'restarted', 'crashing', 'done'].map(podRefOf),
    pods: [boundPod('steady', 'Running'), boundPod('done', 'Succeeded')],
    allocatable: { cpu: '4', memory: '4k' },
  };
  const { pods, node } = computeRates(input);
  t.strictSame(Object.fromEntries(pods.map(({ name, values }) => [name, values])), {
    brief: { cpu: 0.3, memory: 70, restarts: 0, pods: 1 },
    steady: { cpu: 0.5, memory: 100, restarts: 0, pods: 1, received: 200, sent: 0 },
    restarted: { cpu: 0.1, memory: 100, restarts: 2, pods: 1 },
    crashing: { cpu: 0, memory: 0, restarts: 0, pods: 0 },
  });
  t.has(node.values, { cpu: 1, memory: 370, received: 200, restarts: 2, pods: 3 });
  t.has(node.values, { cpuUnrequested: 2.5, memoryUnrequested: 3_000, cpuUnused: 3, memoryUnused: 3_630 });
  const firstSampleValues = computeRates({ ...input, previousCounters: undefined }).node.values;
  t.strictSame(
    [firstSampleValues.cpu, firstSampleValues.received, firstSampleValues.restarts],
    [undefined, undefined, 0],
    'the first sample has no rates',
  );
});

t.test('the workload of a pod is its Deployment, or else its controller', async (t) => {
  const workloadFor = (kind: string, name: string) => {
    const ownerReferences = [{ apiVersion: 'v1', kind, name, uid: 'u', controller: true }];
    const metadata = { name: 'pod', labels: { 'pod-template-hash': '5d7' }, ownerReferences };
    return workloadOf({ ...shellPod('pod', ''), metadata });
  };
  t.strictSame(
    [
      workloadFor('ReplicaSet', 'web-5d7'),
      workloadFor('ReplicaSet', 'bare'),
      workloadFor('Job', 'x-5d7'),
      workloadFor('Node', 'node-1'),
    ],
    ['Deployment/web', 'ReplicaSet/bare', 'Job/x-5d7', ''],
  );
});

t.test('a pod that terminates between two samples still gets a data point', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  const { runtime } = kubelet;
  const destination = { write: () => undefined };
  const { journal } = createTelemetry({
    component: 'kubelet',
    instance: 'n',
    world,
    destination,
    keepsJournal: true,
  });
  const dependencies = {
    world,
    log,
    runtime,
    journal,
    nodeName: 'n',
    dataDirectory: '/',
    machine: readMachine(),
  };
  const sampler = new UsageSampler({ ...dependencies, pods: () => [], allocatable: {} });
  api.putPod(shellPod('brief', 'exec sleep 60', { restartPolicy: 'Never' }));
  await eventually('the container is running', () => mainContainerStatus(api.pod('brief'))?.state?.running);
  const containerIds = (await runtime.ListContainers()).map(({ id }) => id);
  await sampler.onContainersStarted(containerIds);
  for (const id of containerIds) await runtime.StopContainer(id, 0);
  await sampler.recordSnapshot(10_000, await new StatsCollector(dependencies).snapshot());
  // The journal buffers the kubelet's telemetry. Its second usage line is a table with a row per pod, and
  // `figures` names the metrics in each row.
  const [, pods] = (journal.read('usage', 0, 1e6)?.lines ?? []).map((line): UsageSample => JSON.parse(line));
  t.has(pods, { node: 'n', figures: ['memory'], rows: [['brief', 'default']] });
  // Column 3 is the first metric: the memory in bytes.
  t.ok(Number(pods?.rows[0]?.[3]) > 100_000);
});

t.test('cgroup and network counters are parsed with the right units', async (t) => {
  const files: Record<string, string> = {
    'cpu.stat':
      'usage_usec 3000000\nuser_usec 2000000\nnr_periods 40\nnr_throttled 30\nthrottled_usec 1500000\n',
    'memory.stat': 'anon 4096\nfile 8192\nfile_mapped 100\n',
    'memory.current': '12288\n',
  };
  // The first argument selects cgroup v2.
  const details = await readCgroupDetails(2, async (file) => files[file] ?? '');
  t.has(details, {
    userSeconds: 2,
    throttledPeriods: 30,
    throttledSeconds: 1.5,
    rssBytes: 4_096,
    cacheBytes: 8_192,
  });
  t.strictSame([details.usageBytes, details.maxUsageBytes], [12_288, undefined]);
  const ignoredInterfaceLines = [
    '    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0',
    '  sit0: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0',
  ];
  t.strictSame(
    parseInterfaces(
      [...ignoredInterfaceLines, '  eth0:12345678  2 3 4 0 0 0 0   5 6 7 8 0 0 0 0', ''].join('\n'),
    ),
    [
      {
        name: 'eth0',
        received: { bytes: 12_345_678, packets: 2, errors: 3, dropped: 4 },
        sent: { bytes: 5, packets: 6, errors: 7, dropped: 8 },
      },
    ],
  );
});

t.test('Prometheus label values escape only quotes, backslashes and newlines', async (t) => {
  t.equal(
    formatMetricFamily('m', 'gauge', '', [{ labels: { a: '"\\\n\t' }, value: 1 }])[2],
    'm{a="\\"\\\\\\n\t"} 1',
  );
});
