import { namespaceKind } from '@kubelab/api';
import { isConflict, isNotFound } from '@kubelab/client';
import { type ScenarioDependencies, StepFailure, withRetry } from '../scenario/dependencies.js';
import { StepRunner } from '../scenario/steps.js';
import { healFaults } from '../scenario/undo.js';
import { withShortDeadline } from './check.js';
import {
  type Exercise,
  type ExerciseDependencies,
  exerciseFaultReason,
  exerciseNamespaceLabel,
  isExerciseNamespace,
} from './exercise.js';
import { type NodeSettings, restoreNode } from './nodes.js';
import { processesStoppedBy } from './set-up.js';

/** The timeout for deleting namespaces. The learner's pods may use their grace period of 30 s. */
const deletionTimeoutMs = 90_000;
const pollIntervalMs = 250;

/**
 * Restores the cluster after an exercise: restarts stopped components, heals faults, resets nodes and deletes
 * the exercise's namespaces. Idempotent, and safe after a partial set-up.
 */
export async function cleanUp(
  { world, engine, processes, calls }: ExerciseDependencies,
  cluster: ScenarioDependencies,
  exercise: Exercise,
  savedNodes: readonly NodeSettings[],
): Promise<void> {
  const stoppedProcesses = exercise.steps.flatMap((step) => processesStoppedBy(step, calls.componentNames));
  await Promise.all(stoppedProcesses.map((request) => processes.ensureRunning(request)));
  await healFaults(engine, exerciseFaultReason);
  const client = withShortDeadline(cluster.client);
  for (const node of savedNodes) await withRetry(world, () => restoreNode(client, node));
  const runner = new StepRunner(cluster, exerciseFaultReason);
  for (const step of exercise.cleanUpSteps)
    await runner.run(step, new AbortController().signal).catch(ignoreIfDeleted);
  await deleteNamespaces(cluster);
}

/** Deletes the namespaces that were created for exercises, and waits until they are gone. */
export async function deleteNamespaces({ world, client }: ScenarioDependencies): Promise<void> {
  const namespaceClient = withShortDeadline(client).for(namespaceKind);
  const deadlineMs = world.clock.monotonicMs() + deletionTimeoutMs;
  for (;;) {
    const { items } = await withRetry(world, () =>
      namespaceClient.list({ labelSelector: exerciseNamespaceLabel }),
    );
    const remainingNamespaces = items
      .map(({ metadata }) => metadata)
      .filter(({ name }) => isExerciseNamespace(name));
    const [firstRemaining] = remainingNamespaces;
    if (firstRemaining === undefined) return;
    if (world.clock.monotonicMs() > deadlineMs)
      throw new StepFailure(
        `the namespace ${firstRemaining.name} is not deleted yet; to see why, run 'kubelab status' and 'kubectl get namespace ${firstRemaining.name} -o yaml'`,
      );
    for (const { name, deletionTimestamp } of remainingNamespaces)
      if (deletionTimestamp === undefined)
        await withRetry(world, () => namespaceClient.delete({ name })).catch(ignoreIfDeleted);
    await world.timers.sleep(pollIntervalMs);
  }
}

/** The API responds with a conflict for a namespace that is already being deleted. */
function ignoreIfDeleted(error: unknown): void {
  if (!isNotFound(error) && !isConflict(error)) throw error;
}
