import { isTrafficFault, kindOf, roleOf, trafficCarriers } from '@kubelab/chaos';
import type { Scenario, Step } from './scenario.js';

/** Returns the instances and kinds that a scenario breaks or looks at, and that `names` lacks. Pure. */
export function missingFor({ steps }: Scenario, names: readonly string[]): string[] {
  return missingTargets(steps.flatMap(targetsOf), names);
}

export function missingTargets(targets: readonly string[], names: readonly string[]): string[] {
  const wanted = targets.map((target) => roleOf(target)?.kind ?? target);
  const exists = (target: string) => names.some((name) => name === target || kindOf(name) === target);
  return [...new Set(wanted)].filter((target) => target !== '*' && !exists(target));
}

export function targetsOf(step: Step): readonly string[] {
  if (step.do === 'expect') {
    const { condition } = step.expectation;
    return condition.is === 'component' ? [condition.name] : [];
  }
  if (step.do !== 'fault') return [];
  const { fault } = step;
  if (isTrafficFault(fault)) return [trafficCarriers[fault.kind].component];
  if (fault.kind === 'partition') return fault.groups.flat();
  if (fault.kind === 'link') return [fault.from, fault.to];
  return fault.kind === 'podKill' ? [] : [fault.target];
}
