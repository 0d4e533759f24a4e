/** The flags that `kubelab test --scenario` and `kubelab scenario run` share. */

import { humanDuration } from '@kubelab/chaos';
import type { ReadOptions, Renderer, TestSource } from '@kubelab/failover';
import {
  type AppFlags,
  derivePlanSource,
  exitCodes,
  type FailoverTest,
  resolveSourcePath,
  selectRows,
  withAllowedDowntime,
  writePlan,
} from '@kubelab/failover';
import { hiddenValue, redactFreeText } from '@kubelab/telemetry/redaction';
import { shellQuote, UsageError } from '@kubelab/terminal';
import { DiskError, readUserFile, UserFileError } from '@kubelab/world';
import { readFailedRows } from '../../features/failover/last-run.js';
import { openReportFolder } from '../../features/failover/report-folder.js';
import type { CommandHost } from '../../host/command-host.js';
import { diskErrorText } from '../../host/disk-error.js';
import { invokedCommand } from '../../host/invoked-command.js';

export interface FailoverFlags extends AppFlags {
  /** The path of the scenario file. Undefined when `--app` is used. */
  readonly scenario?: string;
  readonly strict?: boolean;
  readonly extended?: boolean;
  readonly splitBrain?: boolean;
  readonly only?: string;
  readonly lastFailed?: boolean;
  readonly failFast?: boolean;
  readonly shard?: { readonly index: number; readonly count: number };
  readonly report?: string;
  readonly output?: 'text' | 'json';
}

/**
 * Returns a catch handler that rethrows file errors with the given exit code. Exit code 1 is reserved for a
 * failed test.
 */
export function rethrowWithExitCode(code: number): (error: unknown) => never {
  return (error) => {
    if (error instanceof DiskError) throw new UsageError(diskErrorText(error), code);
    throw error instanceof UserFileError ? new UsageError(error.message, code) : error;
  };
}

/**
 * Reads the scenario file, or, with `--app`, generates a test (the plan) from the application's manifests and
 * prints it.
 */
export async function readSource(
  host: CommandHost,
  flags: FailoverFlags,
  renderer: Renderer,
): Promise<TestSource> {
  if (flags.scenario === undefined) {
    const source = await derivePlanSource(host, flags, renderer);
    host.terminal.progress('Plan (to edit it, save it with --plan FILE):');
    const text = source.text.replace(/^set:.*(\n[ \]-].*)*/m, `set: ${hiddenValue}`);
    for (const line of text.split('\n')) host.terminal.progress(line && `  ${redactFreeText(line)}`);
    return source;
  }
  const path = host.resolvePath(flags.scenario);
  return { path, text: await readUserFile(host.world.disk, path) };
}

/**
 * Selects the rows, and checks the folder of `--report` early, so that a bad path fails before the test
 * runs.
 */
export async function applyFlags(
  host: CommandHost,
  test: FailoverTest,
  flags: FailoverFlags,
): Promise<FailoverTest> {
  const { only, report, lastFailed, allowDowntime = [] } = flags;
  const fullTest = withAllowedDowntime(test, allowDowntime);
  const selection = only === undefined ? fullTest : selectRows(fullTest, only.split(','));
  if (report !== undefined) {
    await host.world.disk.makeDirectory(host.resolvePath(report));
    await openReportFolder(host, report);
  }
  if (!lastFailed) return selection;
  const ids = (await readFailedRows(host, flags)).filter((id) =>
    selection.cases.some((row) => row.id === id),
  );
  host.terminal.progress(`--last-failed: ${ids.join(', ') || 'no failed row is recorded, so all rows run'}`);
  return ids.length === 0 ? selection : selectRows(selection, ids);
}

/** The flags that decide which rows a test has. A derived plan already includes `--upgrade-from`. */
export function readOptionsOf(
  host: CommandHost,
  { scenario, strict, extended, splitBrain, only, upgradeFrom }: FailoverFlags,
): ReadOptions {
  return {
    isStrict: strict,
    extended,
    splitBrain,
    only: only?.split(','),
    upgradeFrom: scenario && upgradeFrom && resolveSourcePath(host, upgradeFrom),
  };
}

/** The flags of a scenario file's run that change its verdicts, for the commands that a report suggests. */
export function verdictArguments({
  scenario,
  strict,
  extended,
  splitBrain,
  upgradeFrom,
  allowDowntime = [],
}: FailoverFlags): string[] {
  const planArguments = [
    ...allowDowntime.flatMap((name) => ['--allow-downtime', name]),
    ...(upgradeFrom === undefined ? [] : ['--upgrade-from', upgradeFrom]),
  ];
  return [
    ...(strict ? ['--strict'] : []),
    ...(extended ? ['--extended'] : []),
    ...(splitBrain ? ['--split-brain'] : []),
    ...(scenario === undefined ? [] : planArguments),
  ];
}

/**
 * Implements `--plan`, which writes the test that `--app` generates, without running it. A plan does not
 * contain the flags of a run, so `formatCommand` gets them for the command that runs the plan.
 */
export function showPlan(
  host: CommandHost,
  flags: FailoverFlags,
  formatCommand: (runArguments: readonly string[]) => string,
): Promise<number> {
  const { only, lastFailed, shard, failFast, report } = flags;
  const command = formatCommand([
    ...verdictArguments(flags),
    ...(only === undefined ? [] : ['--only', only]),
    ...(lastFailed ? ['--last-failed'] : []),
    ...(shard === undefined ? [] : ['--shard', `${shard.index}/${shard.count}`]),
    ...(failFast ? ['--fail-fast'] : []),
    ...(report === undefined ? [] : ['--report', report]),
  ]);
  return writePlan(host, flags, command, { shard, ...readOptionsOf(host, flags) }).catch(
    rethrowWithExitCode(exitCodes.invalid),
  );
}

export function formatCommandLine(host: CommandHost, args: readonly string[]): string {
  return [invokedCommand(host), ...args.map(shellQuote)].join(' ');
}

export function createProgressPrinter({ world, terminal }: CommandHost): (text: string) => void {
  const startedAtMs = world.clock.monotonicMs();
  return (text) =>
    terminal.progress(`${humanDuration(world.clock.monotonicMs() - startedAtMs).padStart(7)}  ${text}`);
}
