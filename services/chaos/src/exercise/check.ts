import type { ExerciseCheck } from '@kubelab/chaos';
import { Client } from '@kubelab/client';
import { type ScenarioDependencies, StepFailure } from '../scenario/dependencies.js';
import { StepRunner } from '../scenario/steps.js';
import { exerciseFaultReason, type Goal } from './exercise.js';

/**
 * The timeout for each API request. It is short, because a check must finish even while the cluster is
 * unresponsive.
 */
const requestTimeoutMs = 3_000;

/**
 * Checks whether the learner has repaired the cluster, by evaluating all goals of the exercise concurrently.
 * The check modifies no objects.
 */
export async function checkGoals(
  dependencies: ScenarioDependencies,
  goals: readonly Goal[],
): Promise<ExerciseCheck> {
  const runner = new StepRunner(
    { ...dependencies, client: withShortDeadline(dependencies.client) },
    exerciseFaultReason,
  );
  const { signal } = new AbortController();
  const results = await Promise.all(
    goals.map(async ({ text, expectation, failureMessage }) => {
      try {
        await runner.expect(expectation, signal);
        return { text, met: true };
      } catch (error) {
        if (!(error instanceof StepFailure)) throw error;
        // `saw` is the explanation that the learner sees for an unmet goal.
        return { text, met: false, saw: failureMessage ?? error.observedState };
      }
    }),
  );
  return { passed: results.every(({ met }) => met), goals: results };
}

export function withShortDeadline({ transport }: Client): Client {
  return new Client({
    request: (request) => transport.request({ ...request, deadlineMs: requestTimeoutMs }),
    stream: (request) => transport.stream(request),
    close: () => transport.close(),
  });
}
