/**
 * The scope of a failover test: what its client reaches, and who decides about each tier. It is measured
 * once, before the first fault. A workload's name has the form of the scenario's `workload` field:
 * `deployment/api`, or `deployment/NAMESPACE/api` outside the test's namespace.
 */

import type { ObjectId } from '../evidence/contract.js';

/** The caller's name for the test's own client. */
export const clientName = 'client';

/** TCP connections that were observed from one workload, or from the client, to another workload. */
export interface Call {
  readonly from: string;
  readonly to: string;
  /** The ports that the caller connected to. Empty for an entry point whose traffic was not observed. */
  readonly ports: readonly number[];
  /** `request`: the traffic rises with the client's. `background`: it does not, or the connection is idle. */
  readonly kind: 'request' | 'background';
  /** Each caller uses the pod on its own node, through a `hostPort` or `hostNetwork`. */
  readonly isNodeLocal?: boolean;
}

/** `none`: nothing checks whether the tier serves. */
export type Decider = 'client' | 'direct' | 'none';

export interface Tier {
  readonly workload: string;
  readonly id: ObjectId;
  /** A tier is the direct owner of its pods. These label selectors and custom resources include them. */
  readonly partOf?: readonly string[] | undefined;
  /** Whether `request` calls lead from the client to this tier. Null if that could not be measured. */
  readonly isReached: boolean | null;
  /** False if the test has no rows for this workload. Its restarts and downtime are still reported. */
  readonly isTargeted: boolean;
  readonly decidedBy: Decider;
  /** The direct probe's address, such as `postgres://db:5432`. */
  readonly probe?: string | undefined;
  /** Why `decidedBy` is `none`, as a lowercase clause. */
  readonly reason?: string | undefined;
}

/** How a built-in probe runs in all rows, and what was measured before the first one (client/timing.ts). */
export interface ProbeTiming {
  /** Operations per second, like `throughput`. */
  readonly rate: number;
  readonly timeoutMs: number;
  /** The time without a success that counts as a stall. */
  readonly stallMs: number;
  /** The probe skips operations while this many are pending. Otherwise, `rate` and `timeoutMs` bound them. */
  readonly pendingMax?: number | undefined;
  /** The median duration of single operations. */
  readonly latencyMs: number;
  /** The highest throughput that was seen. It is the application's capacity only if that `isSaturated`. */
  readonly throughput: number;
  readonly isSaturated: boolean;
}

export interface Scope {
  /** The requests of the client, such as `GET http://web:80/`. There are no credentials or queries. */
  readonly probed: readonly string[];
  /** Set for a built-in probe, once it has been checked. */
  readonly timing?: ProbeTiming | undefined;
  /** How long the latest installation took until all pods were ready. */
  readonly startupMs?: number | undefined;
  /** Every workload of the application. Empty if the test ended before the measurement. */
  readonly tiers: readonly Tier[];
  readonly calls: readonly Call[];
  /** The workloads, or the client, with a pod whose traffic its kubelet did not report. */
  readonly unobserved?: readonly string[] | undefined;
  readonly allowedDowntime?: readonly string[] | undefined;
  /** These three lists have whole sentences. `suggestions` say how to reach more tiers. */
  readonly suggestions: readonly string[];
  readonly assumed: readonly string[];
  readonly notTested: readonly string[];
}

/** An item of the setting `direct` of images/kubelab/probe. An operation succeeds if any URL responds. */
export interface DirectTarget {
  /** The workload's name. */
  readonly name: string;
  readonly urls: readonly string[];
  /** For a headless Service: try all addresses of each host. */
  readonly anyAddress?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
}
