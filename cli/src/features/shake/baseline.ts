import { type Checkpoint, compare, varyingFields } from './compare.js';
import type { Difference, Entry, Plan, Run, Stage } from './contract.js';
import type { IgnoreRule } from './ignores.js';
import { StableNames } from './names.js';
import { State } from './state.js';

const isCount = (difference: Difference) => difference.in === 'creations' || difference.in === 'deletions';

/**
 * Whether the difference only shows that a Deployment went to an earlier spec and back, as it does under any
 * operator that copies the spec from a stale cache. A new template still differs by its ReplicaSet.
 */
function isRolloutHistory(difference: Difference): boolean {
  return isCount(difference)
    ? /^pods\/\S+ of replicasets\.apps\//.test(difference.object)
    : difference.path.startsWith('.metadata.annotations.deployment.kubernetes.io/');
}

/** Runs of the same stages without faults, against which other runs are compared. */
export class Baseline {
  readonly stages: readonly Stage[];
  readonly runs: readonly Run[];
  readonly names: StableNames;
  readonly #ignores: readonly IgnoreRule[];
  readonly #checkpoints = new Map<number, Checkpoint[]>();

  constructor(stages: readonly Stage[], runs: readonly Run[], ignores: readonly IgnoreRule[]) {
    this.stages = stages;
    this.runs = runs;
    this.names = new StableNames(runs[0]?.entries, runs[1]?.entries);
    this.#ignores = ignores;
  }

  /** Compares a run at the end of a stage. Leaves out what a correct operator may do under the plan. */
  differences(entries: readonly Entry[], step: number, plan: Plan): Difference[] {
    const actual = this.#checkpoint(entries, step);
    const all = compare(this.checkpoints(step), actual);
    // An operator with stale data may recreate an old object, provided that it deletes the object again.
    if (plan.kind === 'stale')
      return all.filter(
        (difference) =>
          !isRolloutHistory(difference) &&
          (!isCount(difference) || this.state(plan.step)?.counts(difference.object).existence !== 0),
      );
    if (plan.kind !== 'miss' || plan.until === plan.step || step < plan.until) return all;
    // The operator has missed a state, and may have skipped its work. So only the end state is compared.
    const withoutPreviousStage = ({ now }: Checkpoint) => ({ now, before: now });
    const differencesFrom = (earlier: number) =>
      compare(this.checkpoints(earlier).map(withoutPreviousStage), withoutPreviousStage(actual));
    const endDifferences = differencesFrom(step).filter((difference) => !isCount(difference));
    if (!this.isRestored(plan.trigger.object, plan)) return endDifferences;
    const fromBefore = differencesFrom(plan.step - 1);
    return endDifferences.filter(({ object, path }) =>
      fromBefore.some((other) => other.object === object && other.path === path),
    );
  }

  /** Whether the object's desired state after the stage `until` is the one before the stage `step`. */
  isRestored(label: string, { step, until }: { readonly step: number; readonly until: number }): boolean {
    const desired = (at: number) =>
      [...(this.state(at)?.fields(label) ?? [])]
        .filter(([path]) => !/^\.(status|metadata\.annotations)\./.test(path))
        .sort()
        .join('\n');
    return desired(step - 1) === desired(until);
  }

  /** The state of the first run at the end of a stage. */
  state(step: number): State | undefined {
    return this.checkpoints(step)[0]?.now;
  }

  checkpoints(step: number): readonly Checkpoint[] {
    const known =
      this.#checkpoints.get(step) ?? this.runs.map(({ entries }) => this.#checkpoint(entries, step));
    this.#checkpoints.set(step, known);
    return known;
  }

  varying(): string[] {
    return [
      ...new Set(
        this.stages.flatMap(({ step }) => varyingFields(this.checkpoints(step).map(({ now }) => now))),
      ),
    ];
  }

  /** The resources that the operator watches once it has started. */
  watchedAtStart(): string[] {
    const [first = [], ...others] = this.runs.map(({ entries }) =>
      entries.flatMap((entry) =>
        entry.is === 'read' && entry.verb === 'watch' && entry.step === 0 ? [entry.resource] : [],
      ),
    );
    return first.filter((resource) => others.every((watched) => watched.includes(resource)));
  }

  pauseMs(step: number): number {
    return Math.max(0, ...this.runs.map(({ pausesMs }) => pausesMs.get(step) ?? 0));
  }

  #checkpoint(entries: readonly Entry[], step: number): Checkpoint {
    const stateAt = (at: number) => new State(entries, at, this.names, this.#ignores);
    return { now: stateAt(step), before: stateAt(step - 1) };
  }
}
