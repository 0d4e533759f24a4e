/**
 * A task for a load driver of the store benchmark, passed as JSON in the driver's first argument. Both
 * drivers (TypeScript and Go) accept the same tasks.
 */
export interface DriverTask {
  /** `host:port` of every member. */
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly operation:
    | 'put'
    | 'get'
    | 'serializableGet'
    | 'range'
    | 'txn'
    | 'keepAlive'
    | 'watch'
    | 'fill'
    | 'longestGap'
    /**
     * Tries to write until it succeeds. In the report, `p50Ms` and `p99Ms` are the time of that write, in ms
     * since 1970.
     */
    | 'untilWritten';
  /** Number of parallel loops, each with one operation at a time; for `watch`, the number of watchers. */
  readonly clients: number;
  /** Number of client objects, which the loops share. */
  readonly connections: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly valueBytes: number;
  /** Number of keys that are written round-robin; for `fill`, the number of keys to create. */
  readonly keys: number;
}

/**
 * Output of a driver: one line of JSON. For `watch`, `operations` counts the
 * events that the watchers received.
 */
export interface DriverReport {
  readonly operations: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}
