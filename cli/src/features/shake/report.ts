import type { Outcome, Report } from './contract.js';

export const outcomeWords: Readonly<Record<Outcome, string>> = {
  passed: 'passed',
  differs: 'differs',
  notFired: 'not fired',
  inconclusive: 'inconclusive',
  notRun: 'not run',
};
export const listLinesMax = 10;
export const outputLinesMax = 4;
export const outputCharactersMax = 150;
/** A line of a stack trace: indented, or a function's name as Go prints it. */
export const stackLine = /^\s|^[\w.-]+\/\S+\.\S+$/;
export const leadingTime = /^\d{4}[-/]\d\d[-/]\d\d[T ][\d:.]+(Z|[+-][\d:]+)?\s+/;

/** 1 for a finding. 3 if no plan has passed, because then the search has shown nothing. */
export function exitCodeOf({ interrupted, findings, plans }: Report): number {
  if (interrupted) return 130;
  if (findings.length > 0) return 1;
  return plans.some(({ outcome }) => outcome === 'passed') ? 0 : 3;
}

export function withOutput(message: string, output: readonly string[] = []): string {
  if (output.length === 0) return `${message}\nThe operator printed nothing.`;
  return [message, "Last lines of the operator's output:", ...output.map((line) => `  ${line}`)].join('\n');
}
