/**
 * The request of `history.objects`, with which the history service (history-0) lists the last known state of
 * objects during an apiserver outage. The caller needs the permission `list`. Only an apiserver can check
 * permissions, so while all apiservers are down, callers outside `system:masters` get `unavailable`. A
 * response of more than 6 MiB is rejected with `resourceExhausted`.
 */
export interface LastKnownQuery {
  /** '' for the core group. */
  readonly group: string;
  readonly resource: string;
  /** Absent or '': all namespaces. */
  readonly namespace?: string | undefined;
}

export interface LastKnownObjects<T = Readonly<Record<string, unknown>>> {
  /** Sorted by namespace and name. They have a resourceVersion, but no credentials and no `fieldsV1`. */
  readonly items: readonly T[];
  /** When history-0 last heard from an apiserver. Absent if it never has. */
  readonly asOfMs?: number | undefined;
  /** The time of the latest recorded write of any object. Unlike `asOfMs`, it shows that etcd worked. */
  readonly lastWriteMs?: number | undefined;
  /**
   * False if the list consists only of recorded writes, so objects that last changed before the start of the
   * history are missing. That applies to kinds that history-0 may not list, and to all kinds if history-0 has
   * started during the outage.
   */
  readonly isComplete: boolean;
}
