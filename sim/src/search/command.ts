import type { Output } from '../kubernetes/command.js';
import { runSeeds } from '../seeds.adapter.js';
import { createSigningKeys } from './cluster.js';
import type { Operation } from './contract.js';
import { operations } from './operations/index.js';
import { type OperationResult, searchOperation } from './search.js';

/** The real time limit for all runs of one operation, thirty times their longest usual duration. */
const operationTimeoutMs = 3_600_000;

/** The parsed flags of `npm run sim -- --search`. */
export interface SearchCommand {
  /** Patterns for the names of plans, or for their first parts. `*` matches anything. */
  readonly only: readonly string[];
  readonly sample: number | undefined;
  readonly seed: number;
  readonly jobs: number;
  readonly logs: boolean;
  readonly json: boolean;
  /** Set in a worker process, which searches every `step`-th operation from the `from`-th on. */
  readonly worker: { readonly from: number; readonly step: number } | undefined;
}

function matchesAny(patterns: readonly string[], name: string): boolean {
  const toRegExp = (pattern: string) =>
    new RegExp(`^${pattern.replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}(:|$)`);
  return patterns.length === 0 || patterns.some((pattern) => toRegExp(pattern).test(name));
}

/** Returns false if a run has failed, or if `only` selects nothing. */
export async function runSearchCommand(
  command: SearchCommand,
  { print, progress }: Output,
): Promise<boolean> {
  const { only, sample, seed, jobs, json, worker } = command;
  const operationPatterns = only.map((pattern) => pattern.split(':')[0] ?? '');
  const selected = operations.filter(({ name }) => matchesAny(operationPatterns, name));
  if (worker !== undefined)
    return runWorker(
      command,
      selected.filter(
        (_, index) => (index + 1 - worker.from) % worker.step === 0 && index + 1 >= worker.from,
      ),
      print,
    );
  const flags = ['--search', '--seed', String(seed), ...only.flatMap((pattern) => ['--only', pattern])];
  if (sample !== undefined) flags.push('--sample', String(sample));
  if (command.logs) flags.push('--logs');
  const results: OperationResult[] = [];
  const range = {
    from: 1,
    count: selected.length,
    jobs,
    planted: undefined,
    flags,
    timeoutMs: operationTimeoutMs,
  };
  const { crashed, seconds } = await runSeeds<OperationResult & { violation?: undefined }>(
    range,
    (result) => {
      results.push(result);
      if (json) print(JSON.stringify(result));
      else
        for (const { name, property, message } of result.failures)
          print(`FAILED ${name}  ${property}: ${message}`);
      progress(`${results.length} of ${selected.length} operations `);
      return true;
    },
  );
  progress('');
  for (const number of crashed) print(`${selected[number - 1]?.name}: its process crashed or timed out`);
  const failures = results.flatMap((result) => result.failures);
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  const failed = failures.length + crashed.length;
  const [first] = failures;
  if (!json) {
    if (first !== undefined)
      print(['', ...first.timeline, `again: npm run sim -- --search --only ${first.name}`].join('\n'));
    if (passed + failed === 0)
      print(`--only selects no plan; the operations are ${operations.map(({ name }) => name).join(', ')}`);
    print(`${selected.length} operations in ${seconds.toFixed(0)} s`);
    print(`${passed} passed, ${failed} failed`);
  }
  return failed === 0 && passed > 0;
}

/** Prints each operation's result as a line of JSON. */
async function runWorker(
  { only, sample, seed, logs }: SearchCommand,
  own: readonly Operation[],
  print: Output['print'],
): Promise<boolean> {
  const options = {
    keys: await createSigningKeys(),
    isSelected: (name: string) => matchesAny(only, name),
    sample: sample === undefined ? undefined : { size: sample, seed },
    withLogs: logs,
  };
  for (const operation of own) print(JSON.stringify(await searchOperation(operation, options)));
  return true;
}
