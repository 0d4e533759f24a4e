import type { Hardware } from '../machine/hardware.adapter.js';
import type { InterfaceStats, Traffic } from '../machine/interfaces.adapter.js';
import type { ContainerDetails } from '../runtime/cri-stats.js';
import { formatMetricFamily, type Sample } from './exposition.js';

export interface CadvisorContainer extends ContainerDetails {
  readonly id: string;
  readonly namespace: string;
  readonly pod: string;
  readonly name: string;
  readonly image: string;
  readonly startedAtMs: number;
  readonly cpuNanoSeconds: number;
  readonly memoryBytes: number;
  readonly processes: number;
  /** The writable layer and the log. */
  readonly diskBytes: number | undefined;
}

/** The network of a pod, or of the node if `namespace` and `pod` are empty. */
export interface CadvisorNetwork {
  readonly id: string;
  readonly namespace: string;
  readonly pod: string;
  readonly interfaces: readonly InterfaceStats[];
}

export interface CadvisorMetrics {
  readonly timeMs: number;
  readonly machine: Hardware & { readonly cpus: number; readonly memoryBytes: number };
  readonly containers: readonly CadvisorContainer[];
  readonly networks: readonly CadvisorNetwork[];
  /** Some of the metrics could not be measured. */
  readonly hasError: boolean;
}

type Labels = Sample['labels'];
type ValueGetter = (container: CadvisorContainer, metrics: CadvisorMetrics) => number | undefined;

/** As in cAdvisor, only containers with a CPU limit have these series. */
const ifCpuLimited =
  (name: keyof ContainerDetails): ValueGetter =>
  (container) =>
    container.cpuQuota ? container[name] : undefined;

/**
 * The per-container metrics, named without their `container_` prefix. Counters end with `_total`, except for
 * `memory_failcnt`.
 */
const containerSeries: readonly (readonly [
  name: string,
  help: string,
  value: keyof ContainerDetails | ValueGetter,
])[] = [
  ['cpu_cfs_periods_total', 'Periods of the CPU limit in which it ran.', ifCpuLimited('periods')],
  ['cpu_cfs_throttled_periods_total', 'Periods in which it was throttled.', ifCpuLimited('throttledPeriods')],
  ['cpu_cfs_throttled_seconds_total', 'Time for which it was throttled.', ifCpuLimited('throttledSeconds')],
  ['cpu_system_seconds_total', 'CPU time in the kernel.', 'systemSeconds'],
  ['cpu_usage_seconds_total', 'CPU time used.', ({ cpuNanoSeconds }) => cpuNanoSeconds / 1e9],
  ['cpu_user_seconds_total', 'CPU time outside of the kernel.', 'userSeconds'],
  ['fs_limit_bytes', 'Size of the file system.', (_, { machine }) => machine.disk.sizeBytes],
  ['fs_reads_bytes_total', 'Bytes read from disks.', 'readBytes'],
  ['fs_usage_bytes', 'Size of the writable layer and the log.', ({ diskBytes }) => diskBytes],
  ['fs_writes_bytes_total', 'Bytes written to disks.', 'writtenBytes'],
  ['last_seen', 'Time of this measurement.', (_, { timeMs }) => Math.floor(timeMs / 1_000)],
  ['memory_cache', 'Bytes in the page cache.', 'cacheBytes'],
  ['memory_failcnt', 'Times that the memory limit was reached.', 'limitHits'],
  ['memory_mapped_file', 'Bytes of mapped files.', 'mappedFileBytes'],
  ['memory_max_usage_bytes', 'The highest use of memory.', 'maxUsageBytes'],
  ['memory_rss', 'Bytes of anonymous memory.', 'rssBytes'],
  ['memory_swap', 'Bytes in the swap space.', 'swapBytes'],
  ['memory_usage_bytes', 'Memory in use, with the cache.', 'usageBytes'],
  ['memory_working_set_bytes', 'Memory in use, without inactive files.', ({ memoryBytes }) => memoryBytes],
  ['oom_events_total', 'Processes that were killed for lack of memory.', 'oomKills'],
  ['processes', 'Processes that run.', ({ processes }) => processes || undefined],
  ['spec_cpu_period', 'Period of the CPU limit in microseconds.', 'cpuPeriod'],
  ['spec_cpu_quota', 'CPU time per period in microseconds.', ifCpuLimited('cpuQuota')],
  ['spec_cpu_shares', 'Weight among the containers that want the CPU.', 'cpuShares'],
  ['spec_memory_limit_bytes', 'The memory limit, or 0.', 'memoryLimitBytes'],
  ['start_time_seconds', 'When it started.', ({ startedAtMs }) => startedAtMs / 1_000],
  ['threads', 'Threads that run.', 'threads'],
];

const trafficSeries: readonly (readonly [name: string, value: keyof Traffic])[] = [
  ['bytes', 'bytes'],
  ['errors', 'errors'],
  ['packets', 'packets'],
  ['packets_dropped', 'dropped'],
];

const sampleIfDefined = (labels: Labels, value: number | undefined): Sample[] =>
  value === undefined ? [] : [{ labels, value }];

/** A metric without any value is left out. */
function formatMetric(name: string, help: string, samples: readonly Sample[]): string[] {
  const type = /_(total|failcnt)$/.test(name) ? 'counter' : 'gauge';
  return samples.length === 0 ? [] : formatMetricFamily(name, type, help, samples);
}

/** Returns the response of `/metrics/cadvisor`, with the names, types and labels of Kubernetes' kubelet. */
export function formatCadvisorMetrics(metrics: CadvisorMetrics): string {
  return [
    ...formatContainerMetrics(metrics),
    ...formatNetworkMetrics(metrics.networks),
    ...formatMetric(
      'container_scrape_error',
      '1 if a part was not measured.',
      sampleIfDefined({}, Number(metrics.hasError)),
    ),
    ...formatMachineMetrics(metrics.machine),
    '',
  ].join('\n');
}

function formatContainerMetrics(metrics: CadvisorMetrics): string[] {
  const { device } = metrics.machine.disk;
  const extraLabels: Readonly<Record<string, Labels>> = {
    cpu_usage_seconds_total: { cpu: 'total' },
    fs_limit_bytes: { device },
    fs_usage_bytes: { device },
    // The kernel counts the bytes of a process for all disks together.
    fs_reads_bytes_total: { device: '' },
    fs_writes_bytes_total: { device: '' },
  };
  const samplesOf = (addedLabels: Labels | undefined, value: keyof ContainerDetails | ValueGetter) =>
    metrics.containers.flatMap((container) => {
      const { id, name, image, namespace, pod } = container;
      const labels = { container: name, id: `/${id}`, image, name: id, namespace, pod, ...addedLabels };
      return sampleIfDefined(
        labels,
        typeof value === 'string' ? container[value] : value(container, metrics),
      );
    });
  const pageFaults = ['container', 'hierarchy'].flatMap((scope) => [
    ...samplesOf({ failure_type: 'pgfault', scope }, 'pageFaults'),
    ...samplesOf({ failure_type: 'pgmajfault', scope }, 'majorPageFaults'),
  ]);
  return [
    ...containerSeries.flatMap(([name, help, value]) =>
      formatMetric(`container_${name}`, help, samplesOf(extraLabels[name], value)),
    ),
    ...formatMetric('container_memory_failures_total', 'Page faults.', pageFaults),
  ];
}

function formatNetworkMetrics(networks: readonly CadvisorNetwork[]): string[] {
  const interfaces = networks.flatMap(({ id, namespace, pod, interfaces }) =>
    interfaces.map((interfaceStats) => ({
      interfaceStats,
      labels: {
        container: '',
        id: `/${id}`,
        image: '',
        interface: interfaceStats.name,
        name: id,
        namespace,
        pod,
      },
    })),
  );
  const formatTrafficMetrics = (directionName: string, side: 'received' | 'sent') =>
    trafficSeries.flatMap(([name, value]) =>
      formatMetric(
        `container_network_${directionName}_${name}_total`,
        `Number of ${name.replace('_', ' ')} among the ${side} traffic.`,
        interfaces.flatMap(({ interfaceStats, labels }) =>
          sampleIfDefined(labels, interfaceStats[side][value]),
        ),
      ),
    );
  return [...formatTrafficMetrics('receive', 'received'), ...formatTrafficMetrics('transmit', 'sent')];
}

function formatMachineMetrics({
  ids,
  cpus,
  physicalCores,
  sockets,
  memoryBytes,
  swapBytes,
}: CadvisorMetrics['machine']) {
  return [
    ...formatMetric('machine_cpu_cores', 'Logical cores of the machine.', sampleIfDefined(ids, cpus)),
    ...formatMetric(
      'machine_cpu_physical_cores',
      'Physical cores of the machine.',
      sampleIfDefined(ids, physicalCores),
    ),
    ...formatMetric('machine_cpu_sockets', 'Processors of the machine.', sampleIfDefined(ids, sockets)),
    ...formatMetric('machine_memory_bytes', 'Memory of the machine.', sampleIfDefined(ids, memoryBytes)),
    ...formatMetric('machine_swap_bytes', 'Swap space of the machine.', sampleIfDefined(ids, swapBytes)),
  ];
}
