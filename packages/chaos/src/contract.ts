/*
 * Faults as data. The command line, the page, scenarios and the spec of API objects use the same fields,
 * whose JSON names are those below. A target names an instance (`etcd-raft-1`, `node-2`), a kind (`apiserver`
 * means all instances), `leader` (the Raft leader) or `active KIND` (`active scheduler`), which is resolved
 * at the moment of the injection.
 */

import type { ApiFault } from './api-fault.js';
import type { PodNetworkFault } from './pod-fault.js';

interface Lasting {
  /** The fault heals by itself after this time. Absent: it lasts until somebody heals it. */
  readonly durationMs?: number;
}

/** kill and restart are over when the process is back. stop and pause last until they are healed. */
export interface ProcessFault extends Lasting {
  readonly kind: 'kill' | 'stop' | 'pause' | 'restart';
  readonly target: string;
  /**
   * Affects the whole machine: kubelet, kube-proxy and pods of node-N. It stays
   * down until the fault is healed.
   */
  readonly wholeNode?: boolean;
}

/** Blocks all messages between members of different groups. */
export interface PartitionFault extends Lasting {
  readonly kind: 'partition';
  readonly groups: readonly (readonly string[])[];
  /** Blocks only messages from the first group to the others, not those in the other direction. */
  readonly oneWay?: boolean;
}

/**
 * Disturbs messages that `from` sends to `to`; `*` means every component. Loss, duplication and reordering
 * affect only independent messages (Raft). Requests, responses and streams use a connection, so they keep
 * their order and only arrive late, like over TCP, which retransmits lost segments.
 */
export interface LinkFault extends Lasting {
  readonly kind: 'link';
  readonly from: string;
  readonly to: string;
  readonly delayMs?: number;
  /** A random delay in addition to delayMs, uniform in [0, jitterMs). */
  readonly jitterMs?: number;
  /** Probabilities from 0 to 1. */
  readonly lossRate?: number;
  readonly duplicateRate?: number;
  readonly reorderRate?: number;
  readonly bandwidthBytesPerSecond?: number;
  /** Blocks all messages, or only those listed in `messages`. */
  readonly blocked?: true;
  /**
   * Affects only messages of these kinds, named as in `kubelab trace`: `AppendEntries`, `watch
   * pods`, `store.txn`. Absent: all.
   */
  readonly messages?: readonly string[];
}

export interface DiskFault extends Lasting {
  readonly kind: 'disk';
  readonly target: string;
  /** Delays each fdatasync by this time. */
  readonly fsyncDelayMs?: number;
  /** Writes fail because no space is left (ENOSPC). */
  readonly full?: true;
}

/** Shifts the wall clock by this time. The monotonic clock, and so the length of intervals, stays correct. */
export interface ClockFault extends Lasting {
  readonly kind: 'clock';
  readonly target: string;
  readonly skewMs: number;
}

/**
 * Replaces the component's certificate by one that has expired, and restarts the component. Others then
 * refuse its connections, and it cannot be reached. The fault is over when the component has a valid
 * certificate again, whoever renewed it.
 */
export interface CertificateFault extends Lasting {
  readonly kind: 'certificate';
  readonly target: string;
}

export const dnsAnswers = ['none', 'SERVFAIL', 'NXDOMAIN', 'wrong'] as const;

/** Disturbs the answers of DNS servers. */
export interface DnsFault extends Lasting {
  readonly kind: 'dns';
  /** `dns-0`, or `dns` for all. */
  readonly target: string;
  readonly delayMs?: number;
  /**
   * `none`: questions get no answer. `SERVFAIL`, `NXDOMAIN`: they get this status. `wrong`: an
   * address at which nobody listens.
   */
  readonly answer?: (typeof dnsAnswers)[number];
  /** Affects only these names, and those that begin with them: `db` is also `db.shop.svc.cluster.local`. */
  readonly names?: readonly string[];
}

/** Deletes pods without a grace period. */
export interface PodFault extends Lasting {
  readonly kind: 'podKill';
  readonly namespace: string;
  readonly selector?: string;
  readonly name?: string;
  /** The number of randomly chosen pods among those that the selector matches. Default: 1. */
  readonly count?: number;
}

export type Fault =
  | ProcessFault
  | PartitionFault
  | LinkFault
  | DiskFault
  | ClockFault
  | CertificateFault
  | DnsFault
  | PodFault
  | PodNetworkFault
  | ApiFault;
export type FaultKind = Fault['kind'];

export type FaultOrigin = 'command' | 'page' | 'object' | 'scenario';
export type FaultState = 'injecting' | 'active' | 'healed' | 'failed';

/**
 * The effects of a fault on clients, as measured by the verdict's clients. A figure is 0 if
 * there was no effect, and null if it is unknown: nothing measured it, it could not be judged
 * in time, or it was not over yet.
 */
export interface FailoverReport {
  readonly faultId: string;
  /** The incident that tells the fault's story. Absent if history-0 did not answer. */
  readonly incidentId?: number;
  /** `kubelab chaos report` adds the time of the injection. */
  readonly injectedAtMs?: number;
  readonly leaderlessMs: number | null;
  readonly lostWrites: number | null;
  /** Writes that timed out: they may or may not have been applied. */
  readonly ambiguousWrites: number | null;
  readonly watchResumeGapMs: number | null;
  readonly rescheduleMs: number | null;
  readonly failedRequests: number | null;
  readonly longestSilenceMs: number | null;
  readonly text: readonly string[];
}

/**
 * A fault from its injection to its end. Times are those of the World's clock,
 * in milliseconds since the epoch.
 */
export interface FaultRecord {
  /** `f1`, `f2`, ... */
  readonly id: string;
  readonly fault: Fault;
  /** The text of describeFault(fault). */
  readonly text: string;
  readonly origin: FaultOrigin;
  readonly reason?: string;
  readonly state: FaultState;
  /** The affected instances, to which `leader` or `apiserver` was resolved at the injection. */
  readonly targets: readonly string[];
  /** For faults from an API object: its uid and the number of the injection, as `UID/0`. */
  readonly object?: string;
  readonly injectedAtMs: number;
  readonly healedAtMs?: number;
  /** Why the fault could not be injected, or is not healed yet. */
  readonly error?: string;
  /** For faults of API clients and between pods: the sum of the hits that components have reported. */
  readonly hits?: number;
  /** Sentences about requests or pods that the fault cannot affect. */
  readonly warnings?: readonly string[];
  readonly report?: FailoverReport;
}

/** Wire methods of chaos-0. Heads are JSON. */
export const chaosMethods = {
  /** { fault, reason?, origin? } -> { id } */
  inject: 'chaos.inject',
  /**
   * { id? } -> HealAnswer. Without an id it heals everything, including faults
   * that others set with debug.links.
   */
  heal: 'chaos.heal',
  /** {} -> { faults: FaultRecord[] }: the active faults and the last 200 that ended, oldest first. */
  list: 'chaos.list',
  /** stream {} -> FaultRecord: first the whole list, then each record that changes. */
  follow: 'chaos.follow',
} as const;

/** Further methods of chaos-0, for the verdict, labs and scenarios. */
export const liveMethods = {
  /** { clients? } -> VerdictReport */
  start: 'verdict.start',
  /** {} -> VerdictReport: the final report. */
  stop: 'verdict.stop',
  status: 'verdict.status',
  /** stream {} -> VerdictReport whenever it changes, at most twice a second. */
  follow: 'verdict.follow',
  /** {} -> { labs: LabSummary[] } */
  labs: 'lab.list',
  /**
   * stream { scenario: text, files?: { NAME: text }, step? } or { lab: NAME, step? } -> ScenarioEvent. The
   * last event has `done`. With `step: true`, it waits for `proceed` before each step that has a lesson.
   */
  run: 'scenario.run',
  /** {} -> {}: continues the scenario that waits. */
  proceed: 'scenario.proceed',
} as const;

export interface HealAnswer {
  /** Ids of faults, and names of components on which others had set faults. */
  readonly healed: readonly string[];
  readonly notHealed: readonly { readonly id: string; readonly why: string }[];
}

export interface Counterexample {
  readonly property: string;
  readonly message: string;
  readonly story: readonly string[];
  readonly html?: string;
}

export type VerdictState = 'off' | 'watching' | 'clean' | 'violated' | 'undecided';

/** The results of the checker that runs together with the chaos engine. */
export interface VerdictReport {
  readonly state: VerdictState;
  readonly sinceMs: number;
  readonly store: {
    readonly operations: number;
    readonly unknown: number;
    readonly checkedTo: number;
    readonly linearizable: boolean | null;
    readonly counterexample?: Counterexample;
  };
  readonly watch: {
    readonly watches: number;
    readonly events: number;
    readonly gaps: number;
    readonly duplicates: number;
    readonly backwards: number;
    /** A description of the first problem. */
    readonly example?: string;
  };
  readonly controllers: {
    readonly kinds: number;
    readonly converged: boolean;
    readonly waitingFor: readonly string[];
  };
  readonly services: {
    readonly requests: number;
    readonly failed: number;
    readonly lastFailure?: string;
    /**
     * The Service had ready endpoints, but answered no request for this long: a violation. Absent if every
     * such outage was shorter than 10 s.
     */
    readonly outageMs?: number;
    /** The reason why no requests are sent: the cluster lacks a component that the Service needs. */
    readonly skipped?: string;
  };
}

export interface LabSummary {
  readonly name: string;
  readonly title: string;
  readonly goal: string;
  /** Commands to run in parallel, each with an explanation of what it shows. */
  readonly look: readonly string[];
  readonly steps: readonly string[];
}

/** The text and the question that a learner gets before a step, and the answer for afterwards. */
export interface Lesson {
  readonly explain: string;
  readonly ask?: string;
  readonly answer?: string;
}

/** An update about a step of a scenario, or its end. */
export type ScenarioEvent =
  | {
      readonly atMs: number;
      /** Counts from 1. The number of steps + 1 stands for problems outside of the steps. */
      readonly step: number;
      readonly state: 'running' | 'passed' | 'failed';
      readonly text: string;
    }
  /**
   * The scenario waits for `proceed` before this step. The answer belongs after
   * the steps up to the next lesson.
   */
  | {
      readonly atMs: number;
      readonly step: number;
      readonly state: 'waiting';
      readonly text: string;
      readonly lesson: Lesson;
    }
  | {
      readonly done: true;
      readonly passed: number;
      readonly failed: number;
      readonly faults: readonly FaultRecord[];
      readonly verdict: VerdictReport;
    };
