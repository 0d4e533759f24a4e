/**
 * The verdicts of rules, tiers, rows, patch trials and whole tests. A check returns the problems that it
 * found, and every verdict is derived from them. report/json.ts converts verdicts for report.json.
 */

/** `undecided`: the evidence shows neither that the application tolerates the fault, nor that it does not. */
export type Verdict = 'passed' | 'failed' | 'undecided';

/** The pass criteria of a test (rules/judge.ts). */
export type RuleName = 'no-errors' | 'recovers' | 'stays-up' | 'survives' | 'keeps-data' | 'completes';

/** A reason why something did not pass. */
export interface Problem {
  readonly verdict: Exclude<Verdict, 'passed'>;
  readonly text: string;
  /** The rule that was broken. Absent for an exceeded limit, a broken client, and if undecided. */
  readonly rule?: RuleName | undefined;
  /** In a row: the workload whose direct probe had the problem. */
  readonly tier?: string | undefined;
}

/** A proven failure stands, whatever else is unknown. A pass needs every part to pass. */
export function combineVerdicts(verdicts: readonly Verdict[]): Verdict {
  return (['failed', 'undecided'] as const).find((verdict) => verdicts.includes(verdict)) ?? 'passed';
}

export function verdictOf(problems: readonly Problem[]): Verdict {
  return combineVerdicts(problems.map(({ verdict }) => verdict));
}

export function failure(text: string, rule?: RuleName): Problem {
  return { verdict: 'failed', text, rule };
}

export function undecided(text: string): Problem {
  return { verdict: 'undecided', text };
}

/** The text of a row's problem, with its observer. */
export function describeProblem({ tier, text }: Problem): string {
  return tier === undefined ? text : `${tier}, probed directly: ${text}`;
}
