// The request and response types of the history service (history-0) for past object changes, Events and
// traces.

import type { SpanRecord } from '@kubelab/telemetry';
import type { Gap } from './status.js';

export interface ObjectLocation {
  /** '' for the core group. */
  readonly group: string;
  readonly resource: string;
  /** '' for kinds without namespaces. */
  readonly namespace: string;
  readonly name: string;
}

/** A write of an object, as reported by the apiserver that performed it. */
export interface Change extends ObjectLocation {
  readonly revision: number;
  /**
   * The revision of the state that the write replaced; 0 for a creation. If the history lacks that revision,
   * a write is missing. Absent for Leases, whose renewals are not reported.
   */
  readonly previous?: number | undefined;
  /** When the apiserver sent the write to the store. */
  readonly timeMs: number;
  /** `deleted` means removed from the store. A deletion with a grace period begins with `updated`. */
  readonly type: 'created' | 'updated' | 'deleted';
  readonly kind: string;
  readonly uid: string;
  /** The authenticated user. */
  readonly user: string;
  /** The field manager, which the client chooses. */
  readonly manager: string;
  /** The request's verb, as RBAC names it, and its subresource or ''. */
  readonly verb: string;
  readonly subresource: string;
  /** The name of the apiserver that performed the write. */
  readonly instance: string;
  /** The traceparent of the request. */
  readonly trace?: string | undefined;
  /** The keys of a Secret or ConfigMap whose values changed. The values themselves are not recorded. */
  readonly changedKeys?: readonly string[] | undefined;
  /**
   * The variables and arguments of a rollout whose change the recorded object does not show, because it has
   * no credentials: `spec.template.spec.containers[web].env[DB_PASSWORD].value`.
   */
  readonly changedFields?: readonly string[] | undefined;
  /** A Deployment, StatefulSet or DaemonSet got a new template. */
  readonly isRollout?: true | undefined;
}

/** A change together with its object, as an apiserver reports it to the history service. */
export interface ChangeRecord extends Change {
  /** The record stands for this many consecutive heartbeats of a Node, and has no object. */
  readonly heartbeats?: number | undefined;
  /**
   * The stored object without resourceVersion and credentials; for a deletion, its last state. It is the last
   * field of the line, so readers can skip it.
   */
  readonly object?: Readonly<Record<string, unknown>> | undefined;
}

/** Limits a query to a time range. */
export interface PeriodQuery {
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/**
 * The request of `history.changes`. All given fields must match. To see a change, the caller needs the `list`
 * permission for that resource and namespace; if the request names the object, `get` is enough. Other changes
 * are left out.
 */
export interface ChangeQuery extends Partial<ObjectLocation>, PeriodQuery {
  readonly kind?: string | undefined;
  /** Resources to leave out, such as `events` or `leases.coordination.k8s.io`. */
  readonly without?: readonly string[] | undefined;
  /** Leaves out the writes of components and of service accounts. */
  readonly byPeople?: boolean | undefined;
  readonly afterRevision?: number | undefined;
  /** The `position` of an earlier response. Selects only changes that were stored after that response. */
  readonly after?: string | undefined;
  /** Default and maximum: 2,000. */
  readonly limit?: number | undefined;
}

export interface ChangeList {
  /** The latest matching changes, oldest first. */
  readonly changes: readonly Change[];
  /** At least this many older changes match. Set `untilMs` to fetch them. */
  readonly more: number;
  /** An opaque cursor. Pass it as `after` in the next query to get only newer changes. */
  readonly position: string;
  /** The time of the oldest change that is kept. Absent if there is none. */
  readonly oldestMs?: number | undefined;
  /** Changes that apiservers had to drop in the period. */
  readonly gaps: readonly Gap[];
}

/**
 * The response of `history.revisions { group, resource, namespace, name, limit? }`: the latest writes to
 * objects with that name, including objects that have since been deleted. `limit` is at most 500, and the
 * response is truncated at 4 MiB.
 */
export interface ObjectRevisions {
  /** Oldest first. */
  readonly records: readonly ChangeRecord[];
  readonly hasOlder: boolean;
}

/**
 * The response of `history.object { group, resource, namespace, name, revision }`: the latest write up to
 * that revision. All fields are absent if the history has no such write.
 */
export interface ObjectAtRevision {
  readonly change?: Change | undefined;
  /** Absent if the change is a deletion. */
  readonly object?: Readonly<Record<string, unknown>> | undefined;
  /** The revision of the change, or of a heartbeat after it. */
  readonly modRevision?: number | undefined;
}

/**
 * The response of `history.differences { from, to }`, which also takes the fields of a ChangeQuery: the
 * objects that differ between two revisions. The request fails if more than 10,000 objects differ.
 */
export interface DifferenceList {
  readonly differences: readonly (ObjectLocation & { readonly type: Change['type'] })[];
}

export interface Rollout {
  readonly timeMs: number;
  /** `Deployment`, `StatefulSet` or `DaemonSet` */
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /**
   * The store's revision, as in the dashboard's "Time travel" view. It is not the number in `kubectl rollout
   * history`.
   */
  readonly revision: number;
}

/**
 * The response of `history.rollouts { sinceMs, untilMs, namespace? }`: the latest 2,000 pod template changes
 * of workloads that the caller may list, oldest first. The first template of a workload counts too.
 */
export interface RolloutList {
  readonly rollouts: readonly Rollout[];
}

/** The request of `history.events`. It needs the permission `list` on events in their namespace. */
export interface EventQuery extends PeriodQuery {
  /** The namespace of the Events. */
  readonly namespace?: string | undefined;
  /** The object that the Events are about. */
  readonly uid?: string | undefined;
  readonly kind?: string | undefined;
  readonly name?: string | undefined;
  /** Default and maximum: 1,000. A response is also truncated at 4 MiB. */
  readonly limit?: number | undefined;
}

export interface EventList {
  /** The last state of each Event (core/v1) with the time of that write, oldest first. */
  readonly events: readonly { readonly timeMs: number; readonly event: Readonly<Record<string, unknown>> }[];
  readonly hasOlder: boolean;
}

export interface TraceSummary {
  readonly traceId: string;
  readonly startMs: number;
  readonly lastMs: number;
  readonly spans: number;
  readonly components: readonly string[];
  /**
   * The trace's earliest span. `about` is a path or an object, and `user` is '' unless the span is a request.
   */
  readonly first: {
    readonly name: string;
    readonly instance: string;
    readonly about: string;
    readonly user: string;
    readonly isRoot?: boolean | undefined;
  };
  /** The request that serves as the trace's title: its first write, or else its first read. */
  readonly request?: TraceRequest | undefined;
  /** The first few objects and users in the trace's requests, which a search can match: `Pod default/web`. */
  readonly mentions?: readonly string[] | undefined;
  /** The error of a span, or the reason of a Warning. */
  readonly error?: string | undefined;
}

export interface TraceRequest {
  readonly startMs: number;
  /** `create Deployment`, `patch Pod/status` */
  readonly action: string;
  /** `NAMESPACE/NAME`, `NAME` or ''. */
  readonly object: string;
  readonly user: string;
  readonly code: number;
}

/**
 * The response of `history.traces { sinceMs?, untilMs?, routine?, limit? }`, for operators. `routine: true`
 * includes traces that only read, or renew a Lease. `limit` is at most 300. With `search`, a summary must
 * contain each of its words. `failed: true` selects traces with an error or a refused request.
 */
export interface TraceList {
  /** Latest first. */
  readonly traces: readonly TraceSummary[];
  readonly hasOlder: boolean;
}

/** The response of `history.spans { traceIds }`, for operators. It takes at most 200 ids. */
export interface SpanList {
  /** Sorted by their start. */
  readonly spans: readonly SpanRecord[];
  /**
   * True if the response was truncated at 6 MiB, in which case the spans that were stored first are missing.
   */
  readonly isCut: boolean;
}

/** A write that changed more than an object's status. The objects have no managedFields. */
export interface Edit {
  readonly change: Change;
  /** Absent for a creation, and if the history lacks the state that the write replaced. */
  readonly before?: Readonly<Record<string, unknown>> | undefined;
  /** Absent for a deletion. */
  readonly after?: Readonly<Record<string, unknown>> | undefined;
  /**
   * For workloads and pods: the longest period after this edit during which all pods were up to date and
   * ready.
   */
  readonly workedMs: number;
}

/**
 * The response of `history.edits { group, resource, namespace, name? }`: the edits among the latest 4 MiB of
 * writes, oldest first. It needs the same permissions as `history.changes`.
 */
export interface EditList {
  readonly edits: readonly Edit[];
}
