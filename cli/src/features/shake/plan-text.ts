// Formats and parses the plans of `kubelab shake`. A plan describes one fault to inject into a run of an
// operator.

import type { Plan, Trigger } from './contract.js';

const writeFaultPhrases = { kill: 'kill after', lose: 'lose answer to', fail: 'fail' } as const;

/** The name of a plan in reports and for `--plan`: `step 1: kill after create secrets/default/a-ca`. */
export function planText(plan: Plan): string {
  return `step ${plan.step}: ${faultText(plan)}`;
}

function faultText(plan: Plan): string {
  switch (plan.kind) {
    case 'restart':
    case 'down':
      return plan.kind;
    case 'kill':
    case 'lose':
    case 'fail':
      return `${writeFaultPhrases[plan.kind]} ${triggerText(plan.trigger)}`;
    case 'miss':
      return `miss ${triggerText(plan.trigger)}${plan.until === plan.step ? '' : ` until step ${plan.until}`}`;
    case 'lag':
      return `lag ${plan.resource}`;
    case 'stale':
      return `stale ${plan.resource} from ${plan.side} step ${plan.from}`;
    default:
      return plan satisfies never;
  }
}

function triggerText({ action, object, occurrence }: Trigger): string {
  return `${action} ${object}${occurrence === 1 ? '' : ` #${occurrence}`}`;
}

/** The reverse of planText(). Returns undefined for other texts. */
export function parsePlan(text: string): Plan | undefined {
  const [, stepText, fault = ''] = /^step (\d+): (.+)$/.exec(text) ?? [];
  const step = Number(stepText);
  if (fault === 'restart' || (fault === 'down' && step > 0)) return { step, kind: fault };
  const [, laggingResource] = /^lag ([a-z0-9.-]+)$/.exec(fault) ?? [];
  if (laggingResource !== undefined) return { step, kind: 'lag', resource: laggingResource };
  const [, resource = '', side, from] = /^stale ([a-z0-9.-]+) from (\w+) step (\d+)$/.exec(fault) ?? [];
  if ((side === 'before' || side === 'after') && Number(from) <= step)
    return { step, kind: 'stale', resource, side, from: Number(from) };
  const [, faultPhrase, action = '', object = '', occurrence = 1, until = step] =
    /^(kill after|lose answer to|fail|miss) (\S+) (.+?)(?: #([1-9]\d*))?(?: until step (\d+))?$/.exec(
      fault,
    ) ?? [];
  const trigger = { action, object, occurrence: Number(occurrence) };
  if (faultPhrase === 'miss' && Number(until) >= step)
    return { step, kind: 'miss', trigger, until: Number(until) };
  const kind = (['kill', 'lose', 'fail'] as const).find((name) => writeFaultPhrases[name] === faultPhrase);
  return kind === undefined || until !== step ? undefined : { step, kind, trigger };
}

/** The steps that the plan refers to. They must be kept when the scenario is shortened. */
export function stepsOfPlan(plan: Plan): number[] {
  if (plan.kind === 'miss') return [plan.step, plan.until];
  return plan.kind === 'stale' ? [plan.from, plan.step] : [plan.step];
}
