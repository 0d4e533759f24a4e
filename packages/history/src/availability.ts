/** The availability of the API and of Services over time. Times are milliseconds since the epoch. */

export interface Interval {
  readonly fromMs: number;
  /** Absent while the interval is ongoing. */
  readonly toMs?: number | undefined;
}

/** A period of slow requests. It stays open for a while, because a request is reported only when it ends. */
interface SlowInterval extends Interval {
  /** While the interval is open: the end of the latest slow request. */
  readonly lastSeenMs?: number | undefined;
}

/** A part of an outage. */
export interface OutageInterval extends Interval {
  /** Its start or its end was not measured, so the outage may have been longer. */
  readonly isLowerBound?: true | undefined;
}

/**
 * The kind of evidence from which an availability state was derived.
 * - `etcd-requests`: the apiservers' requests to etcd, while an API endpoint and an apiserver were running
 * - `requests`: API requests of clients that failed or were abandoned, counted by the second
 * - `connections`: new connections through a kube-proxy, the load balancer or the API endpoint
 * - `sockets`: the kernel's socket tables, which show data or retransmissions on open connections
 * - `client`: the operations of a test client
 * - `endpoints`: the Service had no ready endpoint
 * - `components`: every component on the path was down or not responding
 */
export type EvidenceSource =
  | 'etcd-requests'
  | 'requests'
  | 'connections'
  | 'sockets'
  | 'client'
  | 'endpoints'
  | 'components';

export interface StateInterval extends Interval {
  /** `up` needs an observed success. `down` means that at least some requests failed or would have failed. */
  readonly state: 'up' | 'down' | 'not-observed';
  /** Empty if the state is `not-observed`. */
  readonly evidence: readonly EvidenceSource[];
  /** The state is `down`, but other requests succeeded meanwhile. */
  readonly isPartial?: true | undefined;
}

/** The states of one target. The intervals are sorted, and cover the period without gaps or overlaps. */
export interface Timeline {
  /** `api`, `load-balancer` (all published Services), `dns` or `service/NAMESPACE/NAME`. */
  readonly target: string;
  /** The name of the Service port, if it has one. */
  readonly port?: string | undefined;
  readonly intervals: readonly StateInterval[];
}

/**
 * The outages of the Kubernetes API. Each list is sorted, and its intervals do not overlap. At all other
 * times the API was available.
 */
export interface ApiAvailability {
  /** No apiserver completed a write. */
  readonly noWrites: readonly OutageInterval[];
  /** No apiserver answered a consistent read. */
  readonly noReads: readonly OutageInterval[];
  /** Nothing is known about these times. */
  readonly unmeasured: readonly Interval[];
}

/** New connections to a Service through one kube-proxy, in a short period. Idle periods have no entry. */
export interface ConnectionCount {
  /** The name of the Service port, if it has one. */
  readonly port?: string | undefined;
  /**
   * Set only for entries of `ServiceAvailability.observations`, which count open sockets or a test client's
   * operations instead of new connections.
   */
  readonly method?: 'sockets' | 'client' | undefined;
  /** The times of the first and the last of these connections. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly succeeded: number;
  /** Connections that reached no pod. */
  readonly failed: number;
  /** How many of the failed connections a NetworkPolicy denied. */
  readonly denied?: number | undefined;
  /** How many of the failures are client operations that were still pending. */
  readonly stalled?: number | undefined;
  /** When the first and the last of the failed connections were opened. Absent if none failed. */
  readonly failedFromMs?: number | undefined;
  readonly failedToMs?: number | undefined;
}

/** The ready endpoints of a Service from this time on. A list is empty if it is unknown or too long. */
export interface Backends {
  readonly timeMs: number;
  /** `NAMESPACE/NAME` */
  readonly pods: readonly string[];
  readonly nodes: readonly string[];
}

export interface ServiceAvailability {
  /** `NAMESPACE/NAME` */
  readonly service: string;
  /**
   * Each change of the number of ready endpoints, sorted. The first entry is the last change before the
   * queried period.
   */
  readonly endpoints: readonly {
    readonly timeMs: number;
    readonly ready: number;
    /** The Service was deleted. A deletion ends an ongoing outage, and does not count as a new outage. */
    readonly isDeleted?: true | undefined;
  }[];
  /** Sorted by `fromMs`. Entries of different kube-proxies overlap. */
  readonly connections: readonly ConnectionCount[];
  /** Further evidence of availability, from open sockets and test clients. */
  readonly observations?: readonly ConnectionCount[] | undefined;
  readonly backends?: readonly Backends[] | undefined;
}

/** The response of `history.availability { sinceMs?, untilMs? }`, for operators. */
export interface Availability {
  readonly api: ApiAvailability;
  readonly services: readonly ServiceAvailability[];
  readonly timelines: readonly Timeline[];
  /** The parts of outages that belong to no incident. `target` is `api` (writes) or a Service's. */
  readonly unexplained: readonly (Pick<Timeline, 'target'> & { readonly intervals: readonly Interval[] })[];
}

export interface ServiceImpact {
  readonly service: string;
  /**
   * The intervals in which no request succeeded, and those in which some failed and others succeeded. Every
   * display takes its durations from these.
   */
  readonly down: readonly OutageInterval[];
  readonly degraded: readonly OutageInterval[];
  /** The intervals in which the Service had no ready endpoint. */
  readonly noPod: readonly Interval[];
  /** The intervals in which some or all connections failed. */
  readonly failing: readonly Interval[];
  /**
   * The time between the last successful readiness probe and a detected outage. The outage may have begun at
   * any point in this time.
   */
  readonly possiblyDown?: readonly Interval[] | undefined;
  /**
   * The failed connections that proxies counted in these intervals. Connections that the kernel forwards are
   * not counted, so 0 does not mean that none failed.
   */
  readonly failed: number;
  readonly succeeded: number;
  /** A success was observed after the outage. Absent if that is unknown. */
  readonly isRecoveryObserved?: boolean | undefined;
}

/** Numbers of API requests from clients, such as kubectl and pods. Those of components are not included. */
export interface ApiErrors {
  /** The response was a server error, 429 or an API fault's 409, or the connection reached no apiserver. */
  readonly failed: number;
  /** The client stopped waiting. An abandoned write may still have been stored. */
  readonly abandoned: number;
}

/** The impact of one incident on the API and on Services. An outage belongs to one incident only. */
export interface IncidentImpact extends ApiAvailability {
  /** The failure, as a sentence: `The etcd leader, etcd-raft-2, was killed.` */
  readonly failure: string;
  /** One sentence for the API and for each Service, worst first: `API writes stalled for 3.1 s.` */
  readonly impact: readonly string[];
  /** Sentences about what `impact` leaves out: `The slowest API write request took 4.0 s.` */
  readonly caveats: readonly string[];
  /** Nothing was measured during the incident, so the empty lists do not rule out an outage. */
  readonly isUnknown?: true | undefined;
  /** The intervals in which writes stalled at the named apiserver while another apiserver still served. */
  readonly servers: readonly (Interval & { readonly server: string })[];
  /** The intervals after a stall in which requests took over a second. Absent if there were none. */
  readonly slow?: readonly SlowInterval[] | undefined;
  /** Absent if none were counted. */
  readonly apiErrors?: ApiErrors | undefined;
  /** The affected Services. */
  readonly services: readonly ServiceImpact[];
  /** The Services whose requests failed during the incident, although no incident accounts for that. */
  readonly unexplainedServices?: readonly string[] | undefined;
  /** The states during the incident, whatever caused them. */
  readonly timelines: readonly Timeline[];
  /**
   * The first moment at which clients were served again. Absent until then, and if no client was affected.
   */
  readonly servedMs?: number | undefined;
}
