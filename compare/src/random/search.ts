import { omissions } from '@kubelab/checker';
import { createSimulation } from '@kubelab/world';
import type { Outcome } from '../comparison.js';
import type { Scenario } from '../contract.js';
import { type Operation, randomOperations } from './operations.js';

const sequenceLength = 10;
/** Endpoints have one annotation, last-change-trigger-time, which depends on the controller's timing. */
const triggerTimes = ['Endpoints', 'EndpointSlice'].flatMap((kind) => [
  `${kind}.metadata.annotations`,
  `${kind}.metadata.managedFields.fieldsV1.f:metadata.f:annotations`,
]);
/** Not compared, because these depend on how many changes each pass of a controller sees. */
const random = ['Event.count', 'Event:NoPods', ...triggerTimes];

export interface Finding {
  readonly outcome: Outcome;
  /** The shortest sequence that still differs. Empty if the sequence is equal. */
  readonly operations: readonly Operation[];
}

/** Runs the sequence of a seed, and shrinks it if it differs. */
export async function searchSeed(
  seed: number,
  run: (scenario: Scenario) => Promise<Outcome>,
): Promise<Finding> {
  const whole = randomOperations(createSimulation({ seed }).random, sequenceLength);
  let attempts = 0;
  const attempt = async (operations: readonly Operation[]): Promise<Finding> => {
    attempts += 1;
    const outcome = await run(scenarioOf(`seed-${seed}-run-${attempts}`, operations));
    return { outcome, operations: operations.slice(0, firstDifferingStep(outcome)) };
  };
  let best = await attempt(whole);
  // The last step shows the difference, so it stays.
  for (const { rest } of omissions(() => best.operations.slice(0, -1))) {
    const shorter = await attempt([...rest, ...best.operations.slice(-1)]);
    if (shorter.operations.length > 0) best = shorter;
  }
  return best;
}

function scenarioOf(name: string, operations: readonly Operation[]): Scenario {
  return {
    name,
    steps: operations.map(({ text }) => text).join('\n'),
    run: async (session) => {
      for (const [index, operation] of operations.entries()) {
        await operation.run(session);
        await session.snapshot(`step ${index + 1}`, { random });
      }
    },
  };
}

/** Counts from 1, and returns 0 if all steps are equal. Each step's records end with its snapshot. */
function firstDifferingStep({ expected, differences: [first] }: Outcome): number {
  if (first === undefined) return 0;
  const labels = Object.keys(expected);
  return (
    labels.slice(0, labels.indexOf(first.path[0] ?? '')).filter((label) => label.startsWith('step ')).length +
    1
  );
}
