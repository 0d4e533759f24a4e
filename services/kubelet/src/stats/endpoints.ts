import { timestamp } from '@kubelab/api';
import type { Pressure } from '../runtime/cri-stats.js';
import { formatMetricFamily, type Sample } from './exposition.js';
import { nodeUsage, type StatsSnapshot, totalUsage, type Usage } from './snapshot.js';

/**
 * Returns the response of `/stats/summary` (k8s.io/kubelet stats/v1alpha1). Fields that are not measured are
 * absent.
 */
export function buildStatsSummary(snapshot: StatsSnapshot): object {
  const { nodeName, machine, kubelet, pods, timeMs } = snapshot;
  const time = timestamp(timeMs);
  const cpuStatsOf = ({ cpuNanoCores, cpuNanoSeconds }: Usage) => ({
    time,
    ...(cpuNanoCores === undefined ? {} : { usageNanoCores: cpuNanoCores }),
    usageCoreNanoSeconds: cpuNanoSeconds,
  });
  const memoryStatsOf = ({ memoryBytes }: Usage) => ({
    time,
    usageBytes: memoryBytes,
    workingSetBytes: memoryBytes,
    rssBytes: memoryBytes,
  });
  const statsOf = (usage: Usage, pressure: Pressure = {}) => ({
    cpu: { ...cpuStatsOf(usage), ...(pressure.cpu && { psi: pressure.cpu }) },
    memory: { ...memoryStatsOf(usage), ...(pressure.memory && { psi: pressure.memory }) },
    ...(pressure.io && { io: { time, psi: pressure.io } }),
  });
  const nodeStats = statsOf(
    nodeUsage(snapshot),
    pods.flatMap(({ containers }) => containers)[0]?.pressure?.node,
  );
  const availableBytes = machine.freeDiskBytes;
  return {
    node: {
      nodeName,
      startTime: timestamp(kubelet.startedAtMs),
      systemContainers: [{ name: 'kubelet', startTime: timestamp(kubelet.startedAtMs), ...statsOf(kubelet) }],
      ...nodeStats,
      memory: { ...nodeStats.memory, availableBytes: machine.availableMemoryBytes },
      ...(availableBytes === undefined ? {} : { fs: { time, availableBytes } }),
    },
    pods: pods.map(({ namespace, name, uid, startedAtMs, containers }) => ({
      podRef: { name, namespace, uid },
      startTime: timestamp(startedAtMs),
      containers: containers.map((container) => ({
        name: container.name,
        startTime: timestamp(container.startedAtMs),
        ...statsOf(container, container.pressure?.container),
      })),
      ...statsOf(totalUsage(containers), containers[0]?.pressure?.pod),
      process_stats: { process_count: containers.reduce((sum, { processes }) => sum + processes, 0) },
    })),
  };
}

const toSeconds = (nanos: number) => nanos / 1e9;

/** Returns the response of `/metrics/resource`, which autoscaling uses (KEP-1916). */
export function formatResourceMetrics(snapshot: StatsSnapshot): string {
  const containers = snapshot.pods.flatMap(({ namespace, name, containers: podContainers }) =>
    podContainers.map((usage) => ({ labels: { container: usage.name, namespace, pod: name }, usage })),
  );
  const pods = snapshot.pods.map(({ namespace, name, containers: podContainers }) => ({
    labels: { namespace, pod: name },
    usage: totalUsage(podContainers),
  }));
  const node = [{ labels: {}, usage: nodeUsage(snapshot) }];
  const cpuSamplesOf = (labeledUsages: readonly { labels: Sample['labels']; usage: Usage }[]) =>
    labeledUsages.map(({ labels, usage }) => ({ labels, value: toSeconds(usage.cpuNanoSeconds) }));
  const memorySamplesOf = (labeledUsages: readonly { labels: Sample['labels']; usage: Usage }[]) =>
    labeledUsages.map(({ labels, usage }) => ({ labels, value: usage.memoryBytes }));
  const startTimeSamples = containers.map(({ labels, usage }) => ({
    labels,
    value: usage.startedAtMs / 1000,
  }));
  return [
    ...formatMetricFamily(
      'container_cpu_usage_seconds_total',
      'counter',
      'CPU time of a container.',
      cpuSamplesOf(containers),
    ),
    ...formatMetricFamily(
      'container_memory_working_set_bytes',
      'gauge',
      'Memory of a container.',
      memorySamplesOf(containers),
    ),
    ...formatMetricFamily(
      'container_start_time_seconds',
      'gauge',
      'When a container started.',
      startTimeSamples,
    ),
    ...formatMetricFamily(
      'node_cpu_usage_seconds_total',
      'counter',
      'CPU time of the node.',
      cpuSamplesOf(node),
    ),
    ...formatMetricFamily(
      'node_memory_working_set_bytes',
      'gauge',
      'Memory of the node.',
      memorySamplesOf(node),
    ),
    ...formatMetricFamily('pod_cpu_usage_seconds_total', 'counter', 'CPU time of a pod.', cpuSamplesOf(pods)),
    ...formatMetricFamily('pod_memory_working_set_bytes', 'gauge', 'Memory of a pod.', memorySamplesOf(pods)),
    ...formatMetricFamily('resource_scrape_error', 'gauge', '1 when the figures could not be measured.', [
      { labels: {}, value: 0 },
    ]),
    '',
  ].join('\n');
}

/** Returns the response of `/metrics` about the kubelet itself. */
export function formatKubeletMetrics({ nodeName, kubelet, pods }: StatsSnapshot): string {
  const runningPodCount = pods.filter(({ containers }) => containers.length > 0).length;
  const containers = pods.reduce((sum, pod) => sum + pod.containers.length, 0);
  const singleSample = (value: number, labels = {}) => [{ labels, value }];
  return [
    ...formatMetricFamily(
      'kubelet_node_name',
      'gauge',
      "The node's name.",
      singleSample(1, { node: nodeName }),
    ),
    ...formatMetricFamily(
      'kubelet_running_pods',
      'gauge',
      'Pods with a running container.',
      singleSample(runningPodCount),
    ),
    ...formatMetricFamily(
      'kubelet_running_containers',
      'gauge',
      'Containers by state.',
      singleSample(containers, { container_state: 'running' }),
    ),
    ...formatMetricFamily(
      'process_cpu_seconds_total',
      'counter',
      'CPU time of the kubelet.',
      singleSample(toSeconds(kubelet.cpuNanoSeconds)),
    ),
    ...formatMetricFamily(
      'process_resident_memory_bytes',
      'gauge',
      'Memory of the kubelet.',
      singleSample(kubelet.memoryBytes),
    ),
    ...formatMetricFamily(
      'process_start_time_seconds',
      'gauge',
      'When the kubelet started.',
      singleSample(kubelet.startedAtMs / 1000),
    ),
    '',
  ].join('\n');
}

/** Returns an HTTP response with Prometheus' content type. */
export function prometheusResponse(text: string) {
  return { status: 200, contentType: 'text/plain; version=0.0.4; charset=utf-8', text };
}
