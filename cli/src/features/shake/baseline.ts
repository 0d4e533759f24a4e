import {
  type Checkpoint,
  compareCheckpoints,
  type Difference,
  type Entry,
  type IgnoreRule,
  StableNames,
  State,
  varyingFields,
} from '@kubelab/checker/objects';
import type { Plan, Run, Stage } from './contract.js';

const isCountDifference = (difference: Difference) =>
  difference.in === 'creations' || difference.in === 'deletions';

/**
 * Whether the difference only shows that a Deployment reverted to an earlier spec and then returned to the
 * current one. That happens with any operator that copies the spec from a stale cache. A genuinely new pod
 * template is still detected, because it creates another ReplicaSet.
 */
function isRolloutHistory(difference: Difference): boolean {
  return isCountDifference(difference)
    ? /^pods\/\S+ of replicasets\.apps\//.test(difference.object)
    : difference.path.startsWith('.metadata.annotations.deployment.kubernetes.io/');
}

/**
 * The fault-free reference runs of `kubelab shake`. Each run of the operator with an injected fault is
 * compared against them after each stage. A stage is a scenario step that changes objects, plus the waits
 * after it, and is identified by its `step` number.
 */
export class Baseline {
  readonly stages: readonly Stage[];
  readonly runs: readonly Run[];
  readonly stableNames: StableNames;
  readonly #ignores: readonly IgnoreRule[];
  readonly #checkpoints = new Map<number, Checkpoint[]>();

  constructor(stages: readonly Stage[], runs: readonly Run[], ignores: readonly IgnoreRule[]) {
    this.stages = stages;
    this.runs = runs;
    this.stableNames = new StableNames(runs[0]?.entries, runs[1]?.entries);
    this.#ignores = ignores;
  }

  /**
   * Compares a run with the baseline at the end of a stage. Omits the differences that even a correct
   * operator may show under the fault in `plan`.
   */
  findDifferences(entries: readonly Entry[], step: number, plan: Plan): Difference[] {
    const actualCheckpoint = this.#buildCheckpoint(entries, step);
    const allDifferences = compareCheckpoints(this.checkpointsAt(step), actualCheckpoint);
    // An operator with stale data may recreate an old object, provided that it deletes the object again.
    if (plan.kind === 'stale')
      return allDifferences.filter(
        (difference) =>
          !isRolloutHistory(difference) &&
          (!isCountDifference(difference) ||
            this.stateAt(plan.step)?.counts(difference.object).existence !== 0),
      );
    if (plan.kind !== 'miss' || plan.until === plan.step || step < plan.until) return allDifferences;
    // The operator's watch missed an intermediate state, so the operator may rightly have skipped the work
    // for that state. Therefore only the end state is compared.
    const withoutPreviousStage = ({ now }: Checkpoint) => ({ now, before: now });
    const differencesFrom = (baselineStep: number) =>
      compareCheckpoints(
        this.checkpointsAt(baselineStep).map(withoutPreviousStage),
        withoutPreviousStage(actualCheckpoint),
      );
    const endDifferences = differencesFrom(step).filter((difference) => !isCountDifference(difference));
    if (!this.isRestored(plan.trigger.object, plan)) return endDifferences;
    const preFaultDifferences = differencesFrom(plan.step - 1);
    return endDifferences.filter(({ object, path }) =>
      preFaultDifferences.some((other) => other.object === object && other.path === path),
    );
  }

  /**
   * Whether the object's desired state after the stage `until` equals its desired state before the stage
   * `step`.
   */
  isRestored(objectId: string, { step, until }: { readonly step: number; readonly until: number }): boolean {
    const desiredStateAt = (stageStep: number) =>
      [...(this.stateAt(stageStep)?.fields(objectId) ?? [])]
        .filter(([path]) => !/^\.(status|metadata\.annotations)\./.test(path))
        .sort()
        .join('\n');
    return desiredStateAt(step - 1) === desiredStateAt(until);
  }

  /** The state of the first run at the end of a stage. */
  stateAt(step: number): State | undefined {
    return this.checkpointsAt(step)[0]?.now;
  }

  checkpointsAt(step: number): readonly Checkpoint[] {
    const checkpoints =
      this.#checkpoints.get(step) ?? this.runs.map(({ entries }) => this.#buildCheckpoint(entries, step));
    this.#checkpoints.set(step, checkpoints);
    return checkpoints;
  }

  varyingFields(): string[] {
    return [
      ...new Set(
        this.stages.flatMap(({ step }) => varyingFields(this.checkpointsAt(step).map(({ now }) => now))),
      ),
    ];
  }

  /** The resources that the operator watches once it has started. */
  watchedAtStart(): string[] {
    const [firstRunWatches = [], ...otherRunWatches] = this.runs.map(({ entries }) =>
      entries.flatMap((entry) =>
        entry.is === 'read' && entry.verb === 'watch' && entry.step === 0 ? [entry.resource] : [],
      ),
    );
    return firstRunWatches.filter((resource) =>
      otherRunWatches.every((watched) => watched.includes(resource)),
    );
  }

  longestPauseMs(step: number): number {
    return Math.max(0, ...this.runs.map(({ pausesMs }) => pausesMs.get(step) ?? 0));
  }

  #buildCheckpoint(entries: readonly Entry[], step: number): Checkpoint {
    const stateAt = (stageStep: number) => new State(entries, stageStep, this.stableNames, this.#ignores);
    return { now: stateAt(step), before: stateAt(step - 1) };
  }
}
