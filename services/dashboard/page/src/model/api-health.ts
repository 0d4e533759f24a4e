/**
 * Tells the browser whether the Kubernetes API serves up-to-date data. The dashboard server sends it over the
 * WebSocket `/dashboard/api-health` on connection and whenever `state` changes.
 */
export interface ApiHealth {
  /**
   * - `current`: no outage is known
   * - `cached`: apiservers respond, but cannot read from etcd, so they have only their watch caches
   * - `unreachable`: no apiserver responds
   */
  readonly state: 'current' | 'cached' | 'unreachable';
  /**
   * When an apiserver and etcd were last seen ready. Absent if the dashboard server started during the
   * outage.
   */
  readonly asOfMs?: number | undefined;
}

/**
 * Returns the kinds that the API needs and that have no ready instance. A kind without instances does not
 * count: a test cluster has no etcd members, and etcd can be external.
 */
export function failedApiKinds(
  states: readonly { readonly component: string; readonly ready: boolean }[],
): string[] {
  return ['apiserver', 'etcd-raft'].filter((kind) => {
    const instances = states.filter(({ component }) => component === kind);
    return instances.length > 0 && !instances.some(({ ready }) => ready);
  });
}

/**
 * During an API outage, `POST /dashboard/last-known/table` returns the last known objects as a Kubernetes
 * Table with these extra fields.
 */
export interface LastKnownTableMetadata {
  readonly asOfMs?: number | undefined;
  /** False if objects that have not changed recently may be missing. */
  readonly isComplete: boolean;
}
