// Implements `npm run compare -- --random`: searches for random step sequences on which kubelab and
// Kubernetes differ, and shrinks them.

import { shrinkCandidates } from '@kubelab/checker';
import type { Outcome } from '../comparison.js';
import type { Scenario } from '../contract.js';
import { scriptedScenario } from '../scenarios/api/script.js';
import { generatePatchScript, generateSelectorScript } from './inputs.js';
import { type Operation, randomOperations } from './operations.js';
import { type RandomChoice, seededChoice } from './pick.js';
import {
  buildScriptScenario,
  crdScript,
  defaultClassScript,
  fieldManagerScript,
  type ScriptGenerator,
  webhookScript,
} from './scripts.js';

const sequenceLength = 10;
/** Endpoints have one annotation, last-change-trigger-time, which depends on the controller's timing. */
const triggerTimeFields = ['Endpoints', 'EndpointSlice'].flatMap((kind) => [
  `${kind}.metadata.annotations`,
  `${kind}.metadata.managedFields.fieldsV1.f:metadata.f:annotations`,
]);
/**
 * These fields and Events are not compared, because they depend on how many changes a controller handles in
 * one reconcile.
 */
const nondeterministic = ['Event.count', 'Event:NoPods', ...triggerTimeFields];

/** The steps of one seed. */
interface Sequence {
  readonly stepTexts: readonly string[];
  /** Returns the scenario with the steps at these positions. */
  buildScenario(name: string, stepIndexes: readonly number[]): Scenario;
}

function workloadSequence(pick: RandomChoice): Sequence {
  const operations = randomOperations(pick, sequenceLength);
  return {
    stepTexts: operations.map(({ text }) => text),
    buildScenario: (name, stepIndexes) =>
      buildWorkloadScenario(
        name,
        operations.filter((_, index) => stepIndexes.includes(index)),
      ),
  };
}

function scriptSequence(generator: ScriptGenerator): Sequence {
  const stepTexts = Array.from({ length: sequenceLength }, generator.nextStep);
  return {
    stepTexts,
    buildScenario: (name, stepIndexes) =>
      buildScriptScenario(
        name,
        generator,
        stepTexts.filter((_, index) => stepIndexes.includes(index)),
      ),
  };
}

const fixedSequence = (script: string): Sequence => ({
  stepTexts: [],
  buildScenario: (name) => scriptedScenario(name, script),
});

/** A category of random sequences, which can be selected by name on the command line. */
export interface Subject {
  readonly name: string;
  /** Set if the sequences change cluster-wide state and must therefore run one at a time. */
  readonly isSerial?: boolean;
  generateSequence(pick: RandomChoice): Sequence;
}

export const subjects: readonly [Subject, ...Subject[]] = [
  { name: 'workloads', generateSequence: workloadSequence },
  { name: 'definitions', generateSequence: (pick) => scriptSequence(crdScript(pick)) },
  { name: 'webhooks', generateSequence: (pick) => scriptSequence(webhookScript(pick)) },
  { name: 'classes', isSerial: true, generateSequence: (pick) => scriptSequence(defaultClassScript(pick)) },
  { name: 'managers', generateSequence: (pick) => scriptSequence(fieldManagerScript(pick)) },
  { name: 'patches', generateSequence: (pick) => fixedSequence(generatePatchScript(pick)) },
  { name: 'selectors', generateSequence: (pick) => fixedSequence(generateSelectorScript(pick)) },
];

export interface Finding {
  readonly outcome: Outcome;
  /** The shortest sequence found that still shows a difference. Empty if there is no difference. */
  readonly steps: readonly string[];
}

/** Runs the sequence of a seed, and shrinks the sequence if the two control planes behave differently. */
export async function searchSeed(
  subject: Subject,
  seed: number,
  run: (scenario: Scenario) => Promise<Outcome>,
): Promise<Finding> {
  const { stepTexts, buildScenario } = subject.generateSequence(seededChoice(seed));
  let attemptCount = 0;
  const runSteps = async (stepIndexes: readonly number[]) => {
    attemptCount += 1;
    const outcome = await run(buildScenario(`${subject.name}-${seed}-run-${attemptCount}`, stepIndexes));
    return { outcome, neededSteps: stepIndexes.slice(0, firstDifferingStep(outcome)) };
  };
  let shortestRun = await runSteps([...stepTexts.keys()]);
  // Try omitting earlier steps. The last step is never omitted, because it shows the difference.
  for (const { rest } of shrinkCandidates(() => shortestRun.neededSteps.slice(0, -1))) {
    const candidateRun = await runSteps([...rest, ...shortestRun.neededSteps.slice(-1)]);
    if (candidateRun.neededSteps.length > 0) shortestRun = candidateRun;
  }
  return {
    outcome: shortestRun.outcome,
    steps: stepTexts.filter((_, index) => shortestRun.neededSteps.includes(index)),
  };
}

function buildWorkloadScenario(name: string, operations: readonly Operation[]): Scenario {
  return {
    name,
    steps: operations.map(({ text }) => text).join('\n'),
    run: async (session) => {
      for (const [index, operation] of operations.entries()) {
        await operation.run(session);
        await session.snapshot(`step ${index + 1}`, { nondeterministic });
      }
    },
  };
}

/**
 * Counts from 1, and returns 0 if all steps are equal. In a transcript, each step ends with a record labelled
 * `step N`.
 */
function firstDifferingStep({ expected, differences: [firstDifference] }: Outcome): number {
  if (firstDifference === undefined) return 0;
  const labels = Object.keys(expected);
  return (
    labels
      .slice(0, labels.indexOf(firstDifference.path[0] ?? ''))
      .filter((label) => label.startsWith('step ')).length + 1
  );
}
