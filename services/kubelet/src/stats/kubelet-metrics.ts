import { type Counter, type Histogram, Metrics } from '@kubelab/telemetry';

/** Upper bounds in seconds, the same as in Kubernetes. */
const startBuckets = [
  0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1200, 1800, 2700,
  3600,
];
const shortBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Metrics of the kubelet's own work, with Kubernetes' names. */
export class KubeletMetrics {
  readonly #metrics = new Metrics();
  readonly podStartDuration: Histogram = this.#metrics.histogram(
    'kubelet_pod_start_duration_seconds',
    'Time from when the kubelet first sees a pod until it runs.',
    [],
    startBuckets,
  );
  readonly podWorkerDuration: Histogram = this.#metrics.histogram(
    'kubelet_pod_worker_duration_seconds',
    'Duration of one sync of a pod.',
    ['operation_type'],
    shortBuckets,
  );
  readonly relistDuration: Histogram = this.#metrics.histogram(
    'kubelet_pleg_relist_duration_seconds',
    'Duration of one check of all containers.',
    [],
    shortBuckets,
  );
  readonly startedPods: Counter = this.#metrics.counter(
    'kubelet_started_pods_total',
    'Number of created pod sandboxes.',
  );
  readonly startedContainers: Counter = this.#metrics.counter(
    'kubelet_started_containers_total',
    'Number of started containers.',
    ['container_type'],
  );
  readonly evictions: Counter = this.#metrics.counter('kubelet_evictions', 'Number of evicted pods.', [
    'eviction_signal',
  ]);
  readonly shutdownStartTime: Counter = this.#metrics.gauge(
    'kubelet_graceful_shutdown_start_time_seconds',
    'Start time of the last graceful shutdown.',
  );

  text(): string {
    return this.#metrics.text();
  }
}
