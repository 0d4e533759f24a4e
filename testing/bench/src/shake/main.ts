import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeMachine } from '../machine.js';

/**
 * The part of `kubelab shake -o json` that is used here. A search (one run of the command) tries many fault
 * plans against an operator, and reports the bugs as findings.
 */
interface Report {
  readonly seconds: number;
  readonly plans: readonly { readonly outcome: string; readonly seconds: number }[];
  readonly findings: readonly { readonly plan: string | null; readonly plans: readonly string[] }[];
}

interface Options {
  readonly root: string;
  /** The number of searches for each correct operator. */
  readonly rounds: number;
  readonly jobs: string;
  readonly only: string | undefined;
  readonly json: boolean;
}

/** The command that starts each example operator. */
const operatorCommands: Readonly<Record<string, readonly string[]>> = {
  shop: [process.execPath, 'dist/shop.js'],
  team: ['python3', 'team.py'],
};

/**
 * Measures how well `kubelab shake`, which tests operators by injecting faults, finds bugs. Runs one full
 * search on each buggy operator variant in examples/shake, and several on the correct operators to count
 * false positives.
 */
export function benchShake(options: Options): void {
  const { root, rounds, jobs, only = '', json } = options;
  const readmeText = readFileSync(join(root, 'examples/shake/README.md'), 'utf8');
  // The README's table lists the operator and the variant in its first two columns.
  const buggyVariants = [...readmeText.matchAll(/^\| (\w+) \| `([\w-]+)` \|/gm)].map(
    ([, operator = '', variant = '']) => ({ operator, variant }),
  );
  const correctVariants = Object.keys(operatorCommands).map((operator) => ({ operator, variant: 'correct' }));
  const searches = [...buggyVariants, ...Array.from({ length: rounds }, () => correctVariants).flat()];
  const print = (line: string) => (json ? process.stderr : process.stdout).write(`${line}\n`);
  print(`${Object.values(describeMachine(root)).join(', commit ')}, --jobs ${jobs}`);
  const rows = searches
    .filter(({ operator, variant }) => `${operator} ${variant}`.includes(only))
    .map((search) => {
      const row = runSearch(options, search);
      const outcomes = Object.entries(row.outcomes).map(([outcome, count]) => `${count} ${outcome}`);
      const timesText = `${row.secondsPerPlan.toFixed(2)} s a plan, ${Math.round(row.seconds)} s in all`;
      print(
        `${`${row.operator} ${row.variant}`.padEnd(22)} ${[`findings: ${row.findings.length}`, ...outcomes, timesText].join(', ')}`,
      );
      return row;
    });
  const formatFindingRate = (isCorrect: boolean) => {
    const matchingRows = rows.filter(({ variant }) => (variant === 'correct') === isCorrect);
    return `${matchingRows.filter(({ findings }) => findings.length > 0).length} of ${matchingRows.length}`;
  };
  print(
    `mistakes found: ${formatFindingRate(false)}; searches of correct operators with a finding: ${formatFindingRate(true)}`,
  );
  if (json)
    process.stdout.write(`${JSON.stringify({ ...describeMachine(root), jobs: Number(jobs), rows })}\n`);
}

function runSearch({ root, jobs }: Options, { operator, variant }: { operator: string; variant: string }) {
  const cwd = join(root, 'examples/shake');
  const shakeArgs = ['shake', '--crds', 'crds.yaml', '--jobs', jobs, '-o', 'json', `${operator}.yaml`];
  const operatorCommand = [
    ...(operatorCommands[operator] ?? []),
    ...(variant === 'correct' ? [] : [variant]),
  ];
  const result = spawnSync(
    process.execPath,
    [join(root, 'cli/dist/src/main.js'), ...shakeArgs, '--', ...operatorCommand],
    {
      cwd,
      env: { ...process.env, INIT_CWD: cwd },
      encoding: 'utf8',
    },
  );
  if (result.stdout === '') throw new Error(`the search failed: ${result.stderr}`);
  const { seconds, plans, findings }: Report = JSON.parse(result.stdout);
  const outcomes: Record<string, number> = {};
  for (const { outcome } of plans) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  const executedPlans = plans.filter(({ outcome }) => outcome !== 'notRun');
  const secondsPerPlan =
    executedPlans.reduce((sum, plan) => sum + plan.seconds, 0) / Math.max(1, executedPlans.length);
  return { operator, variant, outcomes, secondsPerPlan, seconds, findings };
}
