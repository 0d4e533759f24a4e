/*
 * `kubelab shake` (docs/tasks/operator-bugs.md) runs an operator many times, injects one fault into each run,
 * and compares the results with fault-free runs. Reading order: search.ts chooses the runs, run.ts performs
 * one, plans.ts derives the faults, and baseline.ts judges the result.
 */
import type { Step } from '@kubelab/chaos-engine/scenario';
import type { Difference, Entry } from '@kubelab/checker/objects';

/**
 * A scenario step that changes objects, together with the waiting steps that follow it. States are compared
 * at the end of each stage.
 */
export interface Stage {
  /** The position of its first step in the file, from 1. Stage 0 starts the operator. */
  readonly step: number;
  readonly text: string;
  readonly steps: readonly Step[];
}

/** The nth write or event of a stage that has this action and object. Triggers never depend on timing. */
export interface Trigger {
  readonly action: string;
  /** `secrets/default/a-ca`, or `pods/default/web-*` for generated names. */
  readonly object: string;
  readonly occurrence: number;
}

/**
 * The fault kinds, ordered from the simplest to the most involved. The operator is killed while idle
 * (`restart`), after a write (`kill`) or for a whole step (`down`). A write loses its response (`lose`) or is
 * refused (`fail`). A watch drops events (`miss`) or falls behind (`lag`), or a list returns old data
 * (`stale`).
 */
export const planKinds = ['restart', 'kill', 'lose', 'fail', 'down', 'miss', 'lag', 'stale'] as const;
export type PlanKind = (typeof planKinds)[number];

/** One fault, which begins in the stage `step`. docs/tasks/operator-bugs.md describes the kinds. */
export type Plan = { readonly step: number } & (
  | { readonly kind: 'restart' | 'down' }
  | { readonly kind: 'kill' | 'lose' | 'fail'; readonly trigger: Trigger }
  /** Watch events are withheld until the end of the stage `until`. */
  | { readonly kind: 'miss'; readonly trigger: Trigger; readonly until: number }
  | { readonly kind: 'lag'; readonly resource: string }
  /**
   * List requests return the resource as it was right `before` or `after` its first change in the stage
   * `from`.
   */
  | {
      readonly kind: 'stale';
      readonly resource: string;
      readonly side: 'before' | 'after';
      readonly from: number;
    }
);

/**
 * The record of one run of the operator. A run stops after the first stage that differs from the fault-free
 * runs.
 */
export interface Run {
  readonly entries: readonly Entry[];
  readonly lastStep: number;
  readonly differences: readonly Difference[];
  /** Whether the plan's fault was triggered. */
  readonly hasFired: boolean;
  /** For each stage, the longest idle period after which something still happened. */
  readonly pausesMs: ReadonlyMap<number, number>;
  /** The last lines of the operator's output. */
  readonly output: readonly string[];
}

/**
 * - `notFired`: the run never reached the fault, so it shows nothing.
 * - `inconclusive`: the run differed before its fault, or the difference did not recur.
 * - `notRun`: the budget was used up, or the user interrupted.
 */
export const outcomes = ['passed', 'differs', 'notFired', 'inconclusive', 'notRun'] as const;
export type Outcome = (typeof outcomes)[number];

export interface PlanResult {
  /** The plan in the syntax of `--plan`. */
  readonly plan: string;
  readonly kind: PlanKind;
  readonly outcome: Outcome;
  /** The time spent on this plan, including repeated runs. */
  readonly seconds: number;
  readonly reason: string;
}

/**
 * One suspected bug, with all `plans` that appear to trigger it. The other fields describe the plan with the
 * shortest run.
 */
export interface Finding {
  /** Null if the operator never settles, even without faults. */
  readonly plan: string | null;
  readonly plans: readonly string[];
  readonly steps: readonly number[];
  readonly differences: readonly Difference[];
  /** The timeline of the run, as lines of text. */
  readonly story: readonly string[];
  readonly output: readonly string[];
  /** The POSIX shell command that reproduces the finding. */
  readonly command: string;
}

/** `-o json` prints this. */
export interface Report {
  readonly title: string;
  readonly seconds: number;
  readonly interrupted: boolean;
  /** Fields and counts that differ between the runs without faults, whose values are not compared. */
  readonly varying: readonly string[];
  readonly plans: readonly PlanResult[];
  readonly findings: readonly Finding[];
}
