import { jsonText, type KubeObject, type Node, namespaceKind, nodeKind, objectPath } from '@kubelab/api';
import { type CallerTask, kindOf } from '@kubelab/chaos';
import type { Identity } from '@kubelab/world';
import type { ProcessRequest } from '../process-control.js';
import {
  builtInKindOf,
  isStepError,
  type ScenarioDependencies,
  StepFailure,
} from '../scenario/dependencies.js';
import { type Permission, permissionsForStep, permissionsToEvaluate } from '../scenario/permissions.js';
import { missingTargets, targetsOf } from '../scenario/requirements.js';
import type { Expectation } from '../scenario/scenario.js';
import { StepRunner } from '../scenario/steps.js';
import { checkGoals } from './check.js';
import {
  type Exercise,
  type ExerciseDependencies,
  exerciseFaultReason,
  exerciseNamespaceLabel,
  type SetUpStep,
} from './exercise.js';

/** The dashboard or the command that starts an exercise. */
export interface ExerciseCaller {
  readonly user: Identity;
  readonly signal: AbortSignal;
  /** Reports progress: the number of the current step, and the total number of steps. */
  onStep(step: number, steps: number): void;
  /**
   * Has the dashboard or command apply an object or take a backup, with the user's credentials. Rejects with
   * StepFailure.
   */
  perform(task: CallerTask): Promise<void>;
}

/** Returns the components that the steps name, and that the cluster lacks. */
export function missingComponents({ steps }: Exercise, componentNames: readonly string[]): string[] {
  const targets = steps.flatMap((step) => {
    if (step.do === 'stop') return [step.target];
    if (step.do === 'patchNodes' || step.do === 'backup') return [];
    const condition = step.do === 'expect' ? step.expectation.condition : undefined;
    return condition?.is === 'node' && kindOf(condition.name) !== undefined
      ? [condition.name]
      : targetsOf(step);
  });
  return missingTargets(targets, componentNames);
}

export function processesStoppedBy(step: SetUpStep, componentNames: readonly string[]): ProcessRequest[] {
  if (step.do !== 'stop') return [];
  const { target, wholeNode } = step;
  return componentNames
    .filter((name) => name === target || kindOf(name) === target)
    .map((name) => ({ name, wholeNode }));
}

/**
 * Runs the exercise's set-up steps, which break the cluster for the learner to repair. If the set-up fails,
 * the calling code must clean up.
 */
export async function setUp(
  dependencies: ExerciseDependencies,
  cluster: ScenarioDependencies,
  exercise: Exercise,
  caller: ExerciseCaller,
): Promise<void> {
  const { client } = cluster;
  const runner = new StepRunner(cluster, exerciseFaultReason);
  const applyObjects = async (objects: readonly KubeObject[]) => {
    for (const object of objects) {
      const path = objectPath(builtInKindOf(object), object.metadata.namespace, object.metadata.name);
      await caller.perform({ do: 'apply', path, body: jsonText(object) });
    }
  };
  const runStep = async (step: SetUpStep): Promise<unknown> => {
    switch (step.do) {
      case 'apply':
        return applyObjects(step.objects);
      case 'backup':
        return caller.perform({ do: 'backup' });
      case 'stop':
        return Promise.all(
          processesStoppedBy(step, dependencies.calls.componentNames).map((request) =>
            dependencies.processes.stop({ ...request, killed: false }),
          ),
        );
      case 'patchNodes': {
        const nodeClient = client.for<Node>(nodeKind);
        const { items } = await nodeClient.list();
        return Promise.all(
          items.map(({ metadata: { name } }) => nodeClient.patch({ name }, 'merge', step.merge)),
        );
      }
      default:
        return runner.run(step, caller.signal);
    }
  };
  for (const name of exercise.namespaces) {
    const metadata = { name, labels: { [exerciseNamespaceLabel]: 'true' } };
    await client.for<KubeObject>(namespaceKind).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
    await runner.expect(defaultAccountExpectation(name), caller.signal);
  }
  for (const [index, step] of exercise.steps.entries()) {
    if (caller.signal.aborted) throw new StepFailure('interrupted');
    caller.onStep(index + 1, exercise.steps.length);
    await runStep(step).catch((error: unknown) => {
      throw isStepError(error) ? new StepFailure(`line ${step.line}: ${error.message}`) : error;
    });
  }
  if ((await checkGoals(cluster, exercise.goals)).passed)
    throw new StepFailure('its check already passes, so there is nothing to fix');
}

/**
 * The expectation that the default ServiceAccount exists. Without that account, a namespace accepts no pods.
 */
function defaultAccountExpectation(namespace: string): Expectation {
  const name = { kind: { group: '', version: 'v1', kind: 'ServiceAccount' }, namespace, name: 'default' };
  const test = { is: 'equals', value: 'default' } as const;
  return { condition: { is: 'object', name, path: '.metadata.name', test }, withinMs: 30_000, forMs: 0 };
}

/**
 * Returns the permissions that the user must hold, because the chaos service uses them on the user's behalf.
 * Apply steps are excluded, because they run with the user's credentials.
 */
export function permissionsOfExercise({ steps, cleanUpSteps, goals, namespaces }: Exercise): Permission[] {
  const stepPermissions = [...steps, ...cleanUpSteps].flatMap((step): Permission[] => {
    if (step.do === 'patchNodes') return [{ verb: 'patch', group: '', resource: 'nodes' }];
    return step.do === 'apply' || step.do === 'stop' || step.do === 'backup' ? [] : permissionsForStep(step);
  });
  const namespacePermissions = namespaces.flatMap((name) =>
    ['create', 'delete'].map((verb) => ({ verb, group: '', resource: 'namespaces', name })),
  );
  return [
    ...stepPermissions,
    ...namespacePermissions,
    ...goals.flatMap(({ expectation }) => permissionsToEvaluate(expectation.condition)),
  ];
}
