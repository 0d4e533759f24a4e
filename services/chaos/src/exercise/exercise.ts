import type { ExerciseSummary } from '@kubelab/chaos';
import type { World } from '@kubelab/world';
import type { ComponentCalls } from '../component-calls.js';
import type { ChaosEngine } from '../engine.js';
import type { ProcessControl } from '../process-control.js';
import type { ScenarioDependencies } from '../scenario/dependencies.js';
import type { Expectation, Step } from '../scenario/scenario.js';

/** A scenario whose steps leave the cluster broken, with the goals that a learner has to reach. */
export interface Exercise {
  readonly summary: Omit<ExerciseSummary, 'name'>;
  readonly steps: readonly SetUpStep[];
  /** The namespaces that are created before the steps. */
  readonly namespaces: readonly string[];
  readonly goals: readonly Goal[];
  readonly hints: readonly string[];
  readonly solution: readonly string[];
  /** Further repairs, as lists of commands: the check must accept `right` ones, and refuse `wrong` ones. */
  readonly repairs: Readonly<Record<'right' | 'wrong', readonly (readonly string[])[]>>;
  readonly explanation: string;
  /** Steps before the namespaces are deleted. */
  readonly cleanUp: readonly Step[];
}

export type SetUpStep =
  | Step
  /** Unlike the fault `stop`, this step does not hold the component down, so the learner can start it. */
  | { readonly line: number; readonly do: 'stop'; readonly target: string; readonly wholeNode: boolean }
  | { readonly line: number; readonly do: 'patchNodes'; readonly merge: unknown }
  | { readonly line: number; readonly do: 'backup' };

export interface Goal {
  readonly text: string;
  readonly expectation: Expectation;
  /** Shown for an unmet goal instead of the check's observation, which would give the cause away. */
  readonly otherwise: string | undefined;
}

export interface ExerciseDependencies {
  readonly world: World;
  readonly engine: Pick<ChaosEngine, 'list' | 'heal'>;
  readonly calls: Pick<ComponentCalls, 'names'>;
  readonly processes: ProcessControl;
  readonly labsDirectory: string;
  readonly dataDirectory: string;
  /** Opens the cluster connections that the steps use. The caller must close them. */
  readonly surroundings: () => { readonly dependencies: ScenarioDependencies; close(): Promise<void> };
}

/** Marks the namespaces that the end of an exercise deletes. */
export const namespaceLabel = 'kubelab.dev/exercise';
/** Marks the faults that the end of an exercise heals. */
export const faultReason = 'the set-up of an exercise';

export function isExerciseNamespace(name: string): boolean {
  return /^exercise(-[a-z0-9-]+)?$/.test(name);
}
