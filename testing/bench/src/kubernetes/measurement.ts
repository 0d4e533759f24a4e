import type { ApiCluster } from '../api/api-cluster.js';
import { readProcessMetrics } from '../workloads/process-metrics.js';

/** One result of the benchmark that compares kubelab with Kubernetes. */
export interface Measurement {
  readonly name: string;
  readonly value: number;
  /** Appended to the printed value. Higher is better for '/s', and lower is better for all other units. */
  readonly unit: '/s' | ' s' | ' ms' | ' MiB';
}

/**
 * A group of benchmarks that starts the given cluster and yields its results. Each rate is measured for
 * `seconds`.
 */
export type Suite = (cluster: ApiCluster, seconds: number) => AsyncGenerator<Measurement>;

/** Adds up proportional set sizes, so that shared pages count once. */
export function measureMemory(name: string, pids: readonly number[]): Measurement {
  const bytes = pids.reduce((sum, pid) => sum + readProcessMetrics(pid).proportionalBytes, 0);
  return { name, value: bytes / 2 ** 20, unit: ' MiB' };
}
