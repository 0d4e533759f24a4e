// Tests an exercise by acting as the learner: runs the solution or an alternative repair, and verifies that
// `kubelab exercise check` judges it correctly.

import type { Exercise } from './exercise.js';

/** Runs a line in a learner's shell. */
export type RunInShell = (line: string) => Promise<{ readonly code: number; readonly output: string }>;

interface Repair {
  readonly title: string;
  readonly commands: readonly string[];
  readonly shouldPass: boolean;
}

/**
 * How long the check waits for a repair to take effect. A "right" repair must pass. A "wrong" repair must
 * not, so its check always uses the full timeout.
 */
const checkTimeouts = { right: '150s', wrong: '20s' };

export function repairsOf({ solution, repairs }: Exercise): Repair[] {
  const alternatives = (['right', 'wrong'] as const).flatMap((category) =>
    repairs[category].map((commands, index) => ({
      title: `${category} repair ${index + 1}`,
      commands,
      shouldPass: category === 'right',
    })),
  );
  return [{ title: 'the solution', commands: solution, shouldPass: true }, ...alternatives];
}

/**
 * Runs the commands of a repair for the open exercise. Returns the problem, or undefined if the check accepts
 * a right repair or rejects a wrong one.
 */
export async function verifyRepair(
  runInShell: RunInShell,
  { title, commands, shouldPass }: Repair,
): Promise<string | undefined> {
  // Run all lines as one script, so that variables, here-documents and line continuations work.
  const repairResult = await runInShell(commands.join('\n'));
  if (repairResult.code !== 0)
    return `${title} exited with code ${repairResult.code}:\n${repairResult.output}`;
  const { code, output } = await runInShell(
    `kubelab exercise check --wait ${shouldPass ? checkTimeouts.right : checkTimeouts.wrong}`,
  );
  if (shouldPass)
    return code === 0 ? undefined : `${title} does not pass the check:\n${repairResult.output}${output}`;
  if (code === 0) return `${title} passes the check`;
  // The check prints "not yet" for unmet goals. Any other failure means that the check could not run.
  return output.includes('not yet') ? undefined : `${title} could not be checked:\n${output}`;
}
