import { buildSample, scheduleSampling, type UsageValues } from '@kubelab/history/usage';
import type { Distribution, MetricValues, Telemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

/** A sample is skipped if less than this time has passed since the previous one, or since the start. */
const windowMinMs = 1_000;

/**
 * Reads the cumulative counters and histograms. A sample reports their change since the previous sample.
 * `questions` counts DNS queries.
 */
function readTotals(metrics: MetricValues) {
  return {
    counters: {
      cpu: metrics.sum('process_cpu_seconds_total'),
      proposals: metrics.sum('etcd_server_proposals_committed_total'),
      requests: metrics.sum('apiserver_request_total'),
      errors: metrics.sum('apiserver_request_total', /code="(429|5)/),
      queueAdds: metrics.sum('workqueue_adds_total'),
      scheduled: metrics.sum('scheduler_schedule_attempts_total', /result="scheduled"/),
      connections: metrics.sum('kubelab_proxy_connections_total'),
      questions: metrics.sum('coredns_dns_requests_total'),
    },
    commit: metrics.distribution('kubelab_raft_commit_duration_seconds'),
    fsync: metrics.distribution('etcd_disk_wal_fsync_duration_seconds'),
    request: metrics.distribution('apiserver_request_duration_seconds'),
    scheduling: metrics.distribution('scheduler_scheduling_attempt_duration_seconds'),
  };
}

type Totals = ReturnType<typeof readTotals>;

/**
 * Every 10 s, samples the component's main metrics (CPU, memory, rates and latencies) into its journal, a
 * buffer of records that the history service reads and stores.
 */
export function sampleUsage({ clock, timers }: World, telemetry: Telemetry): { cancel(): void } {
  const { metrics, journal, instance: name } = telemetry;
  let previous = { atMs: clock.monotonicMs(), totals: readTotals(metrics.read()) };
  return scheduleSampling({ timers, nowMs: () => clock.nowMs() }, (timeMs) => {
    const atMs = clock.monotonicMs();
    if (atMs - previous.atMs < windowMinMs) return;
    const metricValues = metrics.read();
    const totals = readTotals(metricValues);
    const values: UsageValues = {
      memory: metricValues.sum('process_resident_memory_bytes'),
      queued: metricValues.sum('workqueue_depth'),
      pending: metricValues.sum('scheduler_pending_pods'),
      openConnections: metricValues.sum('kubelab_proxy_open_connections'),
      ...ratesAndLatencies(previous.totals, totals, (atMs - previous.atMs) / 1_000),
    };
    previous = { atMs, totals };
    journal.add('usage', JSON.stringify(buildSample({ scope: 'components', timeMs }, [{ name, values }])));
  });
}

function ratesAndLatencies(previous: Totals, current: Totals, seconds: number): UsageValues {
  const previousCounters = new Map(Object.entries(previous.counters));
  const rates = Object.entries(current.counters).map(([name, total]) => [
    name,
    total === undefined ? undefined : Math.max(0, total - (previousCounters.get(name) ?? 0)) / seconds,
  ]);
  const commit = latencyBetween(previous.commit, current.commit);
  const fsync = latencyBetween(previous.fsync, current.fsync);
  const request = latencyBetween(previous.request, current.request);
  return {
    ...Object.fromEntries(rates),
    commit: commit?.mean,
    commitP99: commit?.p99,
    fsync: fsync?.mean,
    fsyncP99: fsync?.p99,
    request: request?.mean,
    requestP99: request?.p99,
    scheduling: latencyBetween(previous.scheduling, current.scheduling)?.mean,
  };
}

/**
 * Returns the mean and 99th percentile between two readings of a histogram, or undefined if it has no new
 * observations. The percentile is interpolated within its bucket, like Prometheus' histogram_quantile().
 */
function latencyBetween(previous: Distribution | undefined, current: Distribution | undefined) {
  const count = (current?.count ?? 0) - (previous?.count ?? 0);
  if (current === undefined || count <= 0) return undefined;
  const mean = (current.sum - (previous?.sum ?? 0)) / count;
  let rank = count * 0.99;
  let lowerBound = 0;
  for (const [bucket, upperBound] of current.bounds.entries()) {
    const bucketCount = (current.counts[bucket] ?? 0) - (previous?.counts[bucket] ?? 0);
    if (bucketCount >= rank)
      return { mean, p99: lowerBound + ((upperBound - lowerBound) * rank) / bucketCount };
    rank -= bucketCount;
    lowerBound = upperBound;
  }
  return { mean, p99: Math.max(lowerBound, mean) };
}
