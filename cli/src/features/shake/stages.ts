import type { Step } from '@kubelab/chaos-engine/scenario';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import type { Stage } from './contract.js';

export function changesObjects(step: Step): boolean {
  return step.do === 'apply' || step.do === 'patch' || step.do === 'delete';
}

/**
 * Groups a scenario's steps into the stages of `kubelab shake`. A stage is one step that changes objects,
 * plus the waits that follow it. Throws UserFileError for a step that needs a full cluster.
 */
export function stagesOf(file: string, steps: readonly Step[]): Stage[] {
  const stages: (Stage & { steps: Step[] })[] = [{ step: 0, text: 'start the operator', steps: [] }];
  for (const [index, step] of steps.entries()) {
    const isCondition = step.do === 'expect' && ['object', 'pods'].includes(step.expectation.condition.is);
    if (changesObjects(step)) stages.push({ step: index + 1, text: step.text, steps: [step] });
    else if (isCondition || step.do === 'sleep') stages.at(-1)?.steps.push(step);
    else
      throw new UserFileError(
        { file, line: step.line },
        `shake cannot run '${step.text}'; it supports apply, patch, delete, sleep, and wait or expect for a field or for pods`,
      );
  }
  return stages;
}

/** Returns stage 0, which starts the operator, and the stages that begin with the given step numbers. */
export function selectStages(stages: readonly Stage[], steps: readonly number[]): Stage[] {
  const stageSteps = stages.map(({ step }) => step);
  const unknownStep = steps.find((step) => !stageSteps.includes(step));
  if (unknownStep !== undefined)
    throw new UsageError(
      `step ${unknownStep} does not exist or changes no object; choose from: ${stageSteps.slice(1).join(', ')}`,
      2,
    );
  return stages.filter(({ step }) => step === 0 || steps.includes(step));
}
