import { setTimeout as sleep } from 'node:timers/promises';
import { type Deployment, deploymentKind } from '@kubelab/api';
import { describeMachine } from '../machine.js';
import { BenchCluster } from './bench-cluster.js';
import { measurePodTimes, type PodTimes } from './pod-times.js';
import { type ProcessMetrics, readProcessMetrics } from './process-metrics.js';
import { benchPodStarts } from './runtimes.js';
import { benchStreams } from './streams.js';

const waitAfterDeletionMs = 10_000;
/** How long a new cluster gets to become idle. */
const waitBeforeIdleMs = 60_000;
/** How long idle usage is measured. It is long enough to include infrequent background work. */
const idleMeasurementMs = 60_000;
const loadPodCount = 50;

interface WorkloadsOptions {
  readonly root: string;
  readonly nodes: number;
  readonly pods: number;
  readonly rounds: number;
  readonly only?: string | undefined;
  readonly json: boolean;
}

/**
 * Measures how long pods take to become Ready: a single pod and 50 pods with each container runtime, 100 pods
 * with the process runtime on two nodes, and many pods on hollow nodes (simulated nodes that run no
 * containers). Also measures how fast kubectl moves data to a pod and back.
 */
export async function benchPods(options: WorkloadsOptions): Promise<void> {
  const rows = [
    { name: '100 pods, processes on 2 nodes', nodes: 2, hollowNodes: 0, pods: 100 },
    {
      name: `${options.pods} pods on ${options.nodes} hollow nodes`,
      nodes: 0,
      hollowNodes: options.nodes,
      pods: options.pods,
    },
  ].filter(({ name }) => options.only === undefined || name.includes(options.only));
  const machineInfo = describeMachine(options.root);
  const lines = [...(await benchPodStarts(options)), ...(await benchStreams(options))];
  for (const { name, nodes, hollowNodes, pods } of rows) {
    const cluster = new BenchCluster(options.root);
    let podTimes: PodTimes | undefined;
    let metrics: MetricsByComponent;
    try {
      await cluster.up(nodes, hollowNodes);
      const client = await cluster.connect();
      metrics = await measureComponents(cluster, async () => {
        podTimes = await measurePodTimes(client, { name: 'web', pods, hasProbe: hollowNodes === 0 });
      });
    } finally {
      await cluster.remove();
    }
    lines.push(
      ...(options.json
        ? [JSON.stringify({ name, ...machineInfo, ...podTimes, ...cpuSecondsByKind(metrics) })]
        : formatPodResults(name, podTimes, metrics)),
    );
  }
  process.stdout.write(`${lines.join('\n')}\n`);
  if (!options.json) process.stdout.write(`${machineInfo.machine}, commit ${machineInfo.commit}\n`);
}

type MetricsByComponent = ReadonlyMap<
  string,
  ProcessMetrics & { readonly kind: string; readonly cpuPercent: number; readonly usedSeconds: number }
>;

/** CPU seconds by kind of component. Other work on the machine changes them only slightly. */
function cpuSecondsByKind(metrics: MetricsByComponent): {
  readonly cpuSeconds: Readonly<Record<string, number>>;
} {
  const cpuSeconds: Record<string, number> = {};
  for (const { kind, usedSeconds } of metrics.values())
    cpuSeconds[kind] = Number(((cpuSeconds[kind] ?? 0) + usedSeconds).toFixed(2));
  return { cpuSeconds };
}

function formatPodResults(
  name: string,
  podTimes: PodTimes | undefined,
  metrics: MetricsByComponent,
): string[] {
  const { allReadyMs = 0, p50Ms = 0, p99Ms = 0 } = podTimes ?? {};
  const secondsByKind = Object.entries(cpuSecondsByKind(metrics).cpuSeconds).sort(([, a], [, b]) => b - a);
  const total = secondsByKind.reduce((sum, [, seconds]) => sum + seconds, 0);
  return [
    `${name}: all ready after ${(allReadyMs / 1000).toFixed(1)} s; of each p50 ${p50Ms} ms, p99 ${p99Ms} ms`,
    `  CPU seconds: ${total.toFixed(1)} (${secondsByKind.map(([kind, seconds]) => `${kind} ${seconds}`).join(', ')})`,
  ];
}

/**
 * Measures memory and CPU time of each component in the default topology: idle, and
 * while pods are created and deleted.
 */
export async function benchMemory(options: Pick<WorkloadsOptions, 'root' | 'json'>): Promise<void> {
  const cluster = new BenchCluster(options.root);
  let idleUsage: MetricsByComponent;
  let loadedUsage: MetricsByComponent;
  try {
    // Starts two real nodes and no hollow nodes.
    await cluster.up(2, 0);
    await sleep(waitBeforeIdleMs);
    idleUsage = await measureComponents(cluster, () => sleep(idleMeasurementMs));
    const client = await cluster.connect();
    loadedUsage = await measureComponents(cluster, async () => {
      await measurePodTimes(client, { name: 'load', pods: loadPodCount, hasProbe: true });
      await client.for<Deployment>(deploymentKind).delete({ namespace: 'default', name: 'load' });
      await sleep(waitAfterDeletionMs);
    });
  } finally {
    await cluster.remove();
  }
  printMemoryReport(options, idleUsage, loadedUsage);
}

/** Returns each component's CPU usage during `work`, and its memory afterwards. */
export async function measureComponents(
  cluster: BenchCluster,
  work: () => Promise<void>,
): Promise<MetricsByComponent> {
  const runningComponents = (await cluster.processes.components()).flatMap(({ name, kind, pid }) =>
    pid === null ? [] : [{ name, kind, pid }],
  );
  const cpuSecondsBefore = new Map(
    runningComponents.map(({ name, pid }) => [name, readProcessMetrics(pid).cpuSeconds]),
  );
  const startedAtMs = performance.now();
  await work();
  const seconds = (performance.now() - startedAtMs) / 1000;
  return new Map(
    runningComponents.map(({ name, kind, pid }) => {
      const metricsAfter = readProcessMetrics(pid);
      const usedSeconds = metricsAfter.cpuSeconds - (cpuSecondsBefore.get(name) ?? 0);
      return [name, { ...metricsAfter, kind, usedSeconds, cpuPercent: (100 * usedSeconds) / seconds }];
    }),
  );
}

function printMemoryReport(
  { root, json }: Pick<WorkloadsOptions, 'root' | 'json'>,
  idleUsage: MetricsByComponent,
  loadedUsage: MetricsByComponent,
): void {
  const machineInfo = describeMachine(root);
  const rows = [...idleUsage].map(([name, idleMetrics]) => ({
    name,
    idle: idleMetrics,
    loaded: loadedUsage.get(name),
  }));
  if (json) {
    process.stdout.write(`${JSON.stringify({ name: 'memory', ...machineInfo, rows })}\n`);
    return;
  }
  const formatMiB = (bytes = 0) => (bytes / 2 ** 20).toFixed(0).padStart(5);
  const formatRow = (
    name: string,
    whileIdle: ProcessMetrics,
    underLoad: ProcessMetrics | undefined,
    cpuPercents: readonly number[],
  ) =>
    [
      name.padEnd(22),
      ...[whileIdle.residentBytes, whileIdle.proportionalBytes, whileIdle.ownBytes].map(formatMiB),
      ' |',
      ...[underLoad?.residentBytes, underLoad?.proportionalBytes, underLoad?.ownBytes].map(formatMiB),
      ' | ',
      ...cpuPercents.map((percent) => `${percent.toFixed(1)} %`.padStart(7)),
    ].join(' ');
  const sumMetrics = (processes: readonly (ProcessMetrics | undefined)[]): ProcessMetrics => {
    const totalOf = (key: keyof ProcessMetrics) =>
      processes.reduce((total, measured) => total + (measured?.[key] ?? 0), 0);
    const cpuSeconds = totalOf('cpuSeconds');
    return {
      residentBytes: totalOf('residentBytes'),
      proportionalBytes: totalOf('proportionalBytes'),
      ownBytes: totalOf('ownBytes'),
      anonymousBytes: totalOf('anonymousBytes'),
      cpuSeconds,
    };
  };
  const totalCpuPercent = (key: 'idle' | 'loaded') =>
    rows.reduce((total, row) => total + (row[key]?.cpuPercent ?? 0), 0);
  const lines = rows.map((row) =>
    formatRow(row.name, row.idle, row.loaded, [row.idle.cpuPercent, row.loaded?.cpuPercent ?? 0]),
  );
  const idleSum = sumMetrics(rows.map((row) => row.idle));
  const loadedSum = sumMetrics(rows.map((row) => row.loaded));
  process.stdout.write(
    [
      `MiB: resident, with shared pages divided, own | the same after ${loadPodCount} pods came and went | CPU idle, then`,
      ...lines,
      formatRow('all', idleSum, loadedSum, [totalCpuPercent('idle'), totalCpuPercent('loaded')]),
      `${machineInfo.machine}, commit ${machineInfo.commit}`,
      '',
    ].join('\n'),
  );
}
