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
  /**
   * Alternative repairs for testing the exercise itself, each a list of shell commands. The goals must pass
   * after a `right` repair and fail after a `wrong` repair.
   */
  readonly repairs: Readonly<Record<'right' | 'wrong', readonly (readonly string[])[]>>;
  readonly explanation: string;
  /** Extra clean-up steps, which run before the exercise's namespaces are deleted. */
  readonly cleanUpSteps: readonly Step[];
}

/**
 * A scenario step, or a step that only exercises have. `do` is the type of the step, and `line` its line in
 * the YAML file.
 */
export type SetUpStep =
  | Step
  /**
   * Stops a component. A `stop` fault would keep the component stopped, but after this step the learner can
   * start the component again.
   */
  | { readonly line: number; readonly do: 'stop'; readonly target: string; readonly wholeNode: boolean }
  | { readonly line: number; readonly do: 'patchNodes'; readonly merge: unknown }
  | { readonly line: number; readonly do: 'backup' };

export interface Goal {
  readonly text: string;
  readonly expectation: Expectation;
  /** Shown for an unmet goal instead of the check's observation, which would give the cause away. */
  readonly failureMessage: string | undefined;
}

export interface ExerciseDependencies {
  readonly world: World;
  readonly engine: Pick<ChaosEngine, 'list' | 'heal'>;
  readonly calls: Pick<ComponentCalls, 'componentNames'>;
  readonly processes: ProcessControl;
  /** The folder of the built-in labs. The built-in exercises are in its sibling folder `exercises`. */
  readonly labsDirectory: string;
  readonly dataDirectory: string;
  /** Opens the cluster connections that the steps use. The caller must close them. */
  readonly connect: () => { readonly dependencies: ScenarioDependencies; close(): Promise<void> };
}

/** Namespaces with this label are deleted when the exercise ends. */
export const exerciseNamespaceLabel = 'kubelab.dev/exercise';
/** Faults with this reason are healed when the exercise ends. */
export const exerciseFaultReason = 'the set-up of an exercise';

export function isExerciseNamespace(name: string): boolean {
  return /^exercise(-[a-z0-9-]+)?$/.test(name);
}
