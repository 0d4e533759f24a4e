/** A frame of `WS /dashboard/api-health`, which is sent on connection and after each change of `state`. */
export interface ApiHealth {
  /**
   * - `current`: no outage is known
   * - `cached`: apiservers respond, but cannot read from etcd, so they have only their watch caches
   * - `unreachable`: no apiserver responds
   */
  readonly state: 'current' | 'cached' | 'unreachable';
  /** When an apiserver and etcd were last seen ready. Absent if dashboard-0 has started during the outage. */
  readonly asOfMs?: number | undefined;
}

/** The response of `POST /dashboard/last-known/table`, without the fields of a Kubernetes Table. */
export interface LastKnownFacts {
  readonly asOfMs?: number | undefined;
  /** False if objects that have not changed recently may be missing. */
  readonly isComplete: boolean;
}
