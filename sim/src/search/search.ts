import { createSimulation } from '@kubelab/world';
import { bootstrap, type SigningKeys } from './cluster.js';
import type { Operation, Plan, Problem, Run } from './contract.js';
import { derivePlans, planName } from './plans.js';
import { Reference } from './reference.js';
import { blockedRecreation, type RunOptions, runOperation } from './run.js';

/** Faults are derived from the run with the first seed, and injected into runs with that seed. */
const referenceSeeds = [1, 2, 3] as const;

export interface SearchOptions {
  readonly keys: SigningKeys;
  /** Selects plans by their names. */
  isSelected(name: string): boolean;
  /** Runs only this many of the selected plans, chosen by the seed. */
  readonly sample: { readonly size: number; readonly seed: number } | undefined;
  readonly withLogs: boolean;
}

export interface Failure extends Problem {
  /** The name of the plan, or of the operation if it fails without faults. */
  readonly name: string;
  readonly timeline: readonly string[];
}

export interface OperationResult {
  readonly operation: string;
  readonly passed: number;
  readonly failures: readonly Failure[];
}

/** Runs one operation without faults, and then once with each fault. */
export async function searchOperation(
  operation: Operation,
  options: SearchOptions,
): Promise<OperationResult> {
  const { keys, withLogs } = options;
  const common = { operation, keys, withLogs, etcdFiles: await bootstrap(keys, operation.minor) };
  const failures: Failure[] = [];
  const recordProblem = (name: string, { problem, timeline }: Run) => {
    if (problem !== undefined) failures.push({ name, timeline, ...problem });
    return problem !== undefined;
  };
  /** Returns undefined if a run fails, or if its object cannot be recreated. */
  const runWithoutFaults = async (name: string, variant: Pick<RunOptions, 'plan' | 'usesOtherOrder'>) => {
    const runs: Run[] = [];
    for (const seed of referenceSeeds.slice(0, variant.plan === undefined ? undefined : 2)) {
      const run = await runOperation({ ...common, seed, ...variant });
      if (run.problem?.message === blockedRecreation || recordProblem(name, run)) return undefined;
      runs.push(run);
    }
    return runs;
  };
  if (operation.loadsModules) await runOperation({ ...common, seed: referenceSeeds[0] });
  const runs = await runWithoutFaults(operation.name, {});
  const hasOtherOrder = operation.stages.some(({ otherOrder }) => otherOrder !== undefined);
  const otherRuns = hasOtherOrder ? await runWithoutFaults(operation.name, { usesOtherOrder: true }) : [];
  if (runs?.[0] === undefined || otherRuns === undefined)
    return { operation: operation.name, passed: 0, failures };
  const ordinary = [runs, otherRuns]
    .filter(({ length }) => length > 0)
    .map((group) => new Reference(operation, group));
  const recreations = new Map<string, Reference[]>();
  const referencesOf = async (plan: Plan): Promise<Reference[]> => {
    if (!('object' in plan)) return ordinary;
    const recreation = { kind: 'recreate', stage: plan.stage, object: plan.object } as const;
    const name = planName(operation, recreation);
    if (!recreations.has(name)) {
      const group = await runWithoutFaults(name, { plan: recreation });
      recreations.set(name, group === undefined ? [] : [new Reference(operation, group)]);
    }
    return recreations.get(name) ?? [];
  };
  let passed = 0;
  for (const plan of choosePlans(operation, runs[0], options)) {
    const references = await referencesOf(plan);
    if (references.length === 0) continue;
    const findDifferences: RunOptions['findDifferences'] = (entries, stage) =>
      references
        .map((reference) => reference.findDifferences(entries, stage, plan))
        .reduce((closest, differences) => (differences.length < closest.length ? differences : closest));
    const run = await runOperation({ ...common, seed: referenceSeeds[0], plan, findDifferences });
    if (!recordProblem(planName(operation, plan), run)) passed += 1;
  }
  return { operation: operation.name, passed, failures };
}

function choosePlans(operation: Operation, run: Run, { isSelected, sample }: SearchOptions): Plan[] {
  const plans = derivePlans(operation, run).filter((plan) => isSelected(planName(operation, plan)));
  if (sample === undefined) return plans;
  const { random } = createSimulation({ seed: sample.seed }).world(operation.name);
  return plans
    .map((plan) => ({ plan, rank: random.next() }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, sample.size)
    .map(({ plan }) => plan);
}
