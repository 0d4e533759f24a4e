import type { Lab } from './lab.js';

/** A prerequisite of a conformance check. `needs.ts` detects which prerequisites a cluster meets. */
export type Prerequisite =
  /** A ready node that runs pods. */
  | 'nodes'
  /** Two ready nodes. */
  | 'two nodes'
  /** Containers with a user, a root file system and an /etc of their own. */
  | 'isolated containers'
  /** The apiserver reaches servers that the checker starts on 127.0.0.1. */
  | 'webhooks'
  /** Pods find Services by name. */
  | 'DNS'
  /** kubectl on this machine. */
  | 'kubectl'
  /** The check takes several minutes, and runs only with `--slow`. */
  | 'patience';

/**
 * One conformance check: kubelab's test of a behaviour that Kubernetes' official conformance suite requires.
 */
export interface ConformanceCheck {
  readonly area: string;
  /** Unique within its area. It is the key that matches a result to its entry in record.json. */
  readonly title: string;
  readonly needs: readonly Prerequisite[];
  /** The first minor version of Kubernetes whose suite requires this behaviour; 0 for all versions. */
  readonly sinceMinorVersion: number;
  /** The check's timeout. */
  readonly limitMs: number;
  /**
   * Runs the check with its API client, a `Lab`. Rejects with a description of the mismatch if the cluster
   * does not conform.
   */
  readonly run: (lab: Lab) => Promise<void>;
}

export interface CheckOptions {
  readonly needs?: readonly Prerequisite[];
  readonly sinceMinorVersion?: number;
  readonly limitMs?: number;
}

/** Returns a function that defines checks in an area, such as `apps` or `network`. */
export function checkFactoryFor(area: string) {
  return (title: string, run: (lab: Lab) => Promise<void>, options: CheckOptions = {}): ConformanceCheck => ({
    area,
    title,
    needs: options.needs ?? [],
    sinceMinorVersion: options.sinceMinorVersion ?? 0,
    limitMs: options.limitMs ?? 60_000,
    run,
  });
}

/**
 * `second try`: the check failed while others were running, and passed when it was repeated alone.
 * `not applicable`: the check did not pass, but it requires a later Kubernetes version than the cluster runs.
 */
export const outcomeStates = ['passes', 'second try', 'fails', 'not run', 'not applicable'] as const;
export type OutcomeState = (typeof outcomeStates)[number];

export interface Outcome {
  readonly area: string;
  readonly title: string;
  readonly state: OutcomeState;
  /**
   * Why the check failed or did not run. For `second try`, why the first attempt failed. Empty if the first
   * attempt passed.
   */
  readonly note: string;
  readonly tookMs: number;
}
