/**
 * The result of one round of the `startCluster()` benchmark, printed by driver-main.ts. In the mode `cold`,
 * only `importMs` and `coldMs` are measured.
 */
export interface LibraryMetrics {
  readonly importMs: number;
  /** Time from startCluster() to the first response, for the first cluster in a process. */
  readonly coldMs: number;
  /** The same time for each later cluster. */
  readonly warmMs: readonly number[];
  readonly stopMs: readonly number[];
  /** Time until ten concurrently started clusters have all responded. */
  readonly sideBySideMs: number;
  /** Heap and buffers per cluster. */
  readonly memoryBytes: number;
  /** Per cluster, in percent of one core. */
  readonly idleCpuPercent: number;
}

export function isMetrics(value: unknown): value is LibraryMetrics {
  return typeof value === 'object' && value !== null && 'importMs' in value && 'idleCpuPercent' in value;
}
