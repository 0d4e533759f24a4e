// Incidents as the history service (history-0) reports them. An incident is a failure together with a
// timeline of steps, which show how the components reacted.

import type { StepKind, StepWait } from '@kubelab/telemetry';
import type { IncidentImpact, Interval, OutageInterval } from './availability.js';
import type { Gap } from './status.js';

/**
 * - `ongoing`: the cluster has not recovered from the failure yet
 * - `recovered`: other instances have taken over, but something is still down, or the fault is still active
 * - `resolved`: everything is repaired
 * - `unknown`: its first steps were deleted before it was resolved, or it was withdrawn
 */
export type IncidentState = 'ongoing' | 'recovered' | 'resolved' | 'unknown';

export interface IncidentSummary {
  /** Counts from 1 in each cluster. */
  readonly id: number;
  /** `node-1 and kube-proxy-1 went down`, `etcd-raft-2 (the leader) went down` */
  readonly title: string;
  readonly state: IncidentState;
  readonly startMs: number;
  /**
   * When clients were served again. If no client was affected, this is when the failover was complete. Absent
   * until then, and if no instance had to take over.
   */
  readonly recoveredMs?: number | undefined;
  /** The time of its latest step. */
  readonly lastMs: number;
  /** The problems that remain, as sentences: `node-1 is down`. Empty if the incident is resolved. */
  readonly open: readonly string[];
  /** The things that failed: `component/node-1`, `pod/default/web-1`, and the fault as `fault/ID`. */
  readonly subjects: readonly string[];
  readonly stepCount: number;
  /** The impact on the API and on Services. */
  readonly effect: IncidentImpact;
  /** The manual actions that are needed, each as a sentence with its command. */
  readonly remedies: readonly string[];
  /**
   * Sentences about delays that no timer explains: a lost quorum, a wait for manual action, a busy machine.
   */
  readonly notes: readonly string[];
  /** The periods in which another incident held up the recovery. */
  readonly delays?: readonly RecoveryDelay[] | undefined;
  /** history-0 cannot store new steps, so whatever is listed as open may have been repaired. */
  readonly isStale?: true | undefined;
  /** The components that are still down. */
  readonly down: readonly string[];
  /** The periods in which its components were down, did not respond, or were throttled by a CPU limit. */
  readonly downtimes: readonly (OutageInterval & {
    readonly component: string;
    readonly isThrottled?: true;
  })[];
  /** The periods in which its injected faults were active. Absent if it has none. */
  readonly faultPeriods?: readonly Interval[] | undefined;
  /** When everything was repaired. Absent while something is open, or if the time is unknown. */
  readonly repairedMs?: number | undefined;
  /** The incident's trigger: an identified failure, a busy machine, or a symptom whose cause is unknown. */
  readonly origin?: 'failure' | 'overload' | 'unknown' | undefined;
  /**
   * The incident began before history-0's data directory was created, so steps and outages may be missing.
   */
  readonly isPartial?: true | undefined;
  /** Later evidence showed that this was not an incident. It is not listed, but its ID still works. */
  readonly isWithdrawn?: true | undefined;
}

export interface RecoveryDelay extends Interval {
  /** `no controller-manager was available` */
  readonly reason: string;
  /** The start and the first subject of the other incident. */
  readonly incidentStartMs: number;
  readonly subject: string;
  /** Only in `history.incident`, and only until the other incident expires. */
  readonly incident?: Pick<IncidentSummary, 'id' | 'title'> | undefined;
}

/** Describes how up to date a response of history-0 is. */
export interface Freshness {
  /** The response reflects what the reachable components have reported up to this time. */
  readonly asOfMs: number;
  /** The time from `asOfMs` to the response, on history-0's clock. */
  readonly ageMs: number;
  /** Records are missing since `timeMs` (`disk-full`), or before it (`data-lost`). */
  readonly incomplete: readonly { readonly reason: 'disk-full' | 'data-lost'; readonly timeMs: number }[];
}

/**
 * The reason for an inferred link between two steps.
 * docs/design/incident-analysis.md describes each rule.
 */
export type InferenceRule =
  | 'reported-guess'
  | 'failed-peer'
  | 'active-fault'
  | 'failed-reporter'
  | 'resumed-candidate'
  | 'pending-election'
  | 'same-failure'
  | 'deposed-leader'
  | 'missing-controller'
  | 'lost-endpoint'
  | 'disturbed-traffic'
  | 'api-outage'
  | 'cpu-shortage'
  | 'closes-condition'
  | 'switchover';

export interface IncidentStep {
  /** Counts from 1. A step comes after all of its causes. */
  readonly number: number;
  readonly timeMs: number;
  /** The component that acted. With `text` it makes a sentence: `scheduler-1` `binds pod ...`. */
  readonly instance: string;
  readonly text: string;
  readonly kind: StepKind;
  readonly subject: string;
  /** Empty for the failure itself. An inferred cause was not recorded by the component that acted. */
  readonly causes: readonly {
    readonly step: number;
    readonly inferred: boolean;
    readonly rule?: InferenceRule | undefined;
  }[];
  /** The step or its time was concluded from other observations. */
  readonly inferred: boolean;
  /** The timeout setting that explains the delay between the step's cause and the step. */
  readonly wait?: StepWait | undefined;
  /** Only for sampled traces. */
  readonly traceId?: string | undefined;
  /** The step is on the chain of causes from the failure to the recovery, or to the repair. */
  readonly isMain: boolean;
}

export interface Incident extends IncidentSummary {
  /** The ID in the request, if that incident has been merged into this one. */
  readonly requestedId?: number | undefined;
  readonly steps: readonly IncidentStep[];
  /** The number of steps that are left out, because the report has more than 500. */
  readonly omitted: number;
  /** Steps that components have dropped during the incident. */
  readonly gaps: readonly Gap[];
  /** Up to four other incidents that were open at the same time, the nearest first. */
  readonly overlapping?: readonly (Interval & Pick<IncidentSummary, 'id' | 'title' | 'effect'>)[] | undefined;
}

/** The response of `history.incident { id: NUMBER | 'last' }`, for operators. An unknown id is `notFound`. */
export interface IncidentResponse extends Incident {
  readonly freshness: Freshness;
}

/**
 * The response of `history.incidents { sinceMs?, untilMs? }`, for operators: the incidents that have steps in
 * the period, oldest first.
 */
export interface IncidentList {
  readonly incidents: readonly IncidentSummary[];
  readonly freshness: Freshness;
}
