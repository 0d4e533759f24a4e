/** The flags that `kubelab test --scenario` and `kubelab scenario run` share. */

import { dirname, join } from 'node:path';
import { humanDuration } from '@kubelab/chaos';
import type { Renderer, TestSource } from '@kubelab/failover';
import {
  type AppFlags,
  type Attachments,
  derivePlanSource,
  exitCodes,
  type FailoverTest,
  reportFiles,
  reportLines,
  type TestReport,
} from '@kubelab/failover';
import { redactFreeText } from '@kubelab/telemetry/redaction';
import { shellQuote, UsageError } from '@kubelab/terminal';
import { DiskError, readUserFile, UserFileError } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';
import { diskErrorText } from '../../host/disk-error.js';
import { invokedCommand } from '../../host/invoked-command.js';

export interface FailoverFlags extends AppFlags {
  /** The path of the scenario file. Undefined when `--app` is used. */
  readonly scenario?: string;
  readonly strict?: boolean;
  readonly only?: string;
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
    for (const line of source.text.split('\n')) host.terminal.progress(line && `  ${redactFreeText(line)}`);
    return source;
  }
  const path = host.resolvePath(flags.scenario);
  return { path, text: await readUserFile(host.world.disk, path) };
}

/**
 * Applies `--only`, and creates the folder of `--report` early, so that a bad path fails before the test
 * runs.
 */
export async function applyFlags(
  host: CommandHost,
  test: FailoverTest,
  { only, report }: FailoverFlags,
): Promise<FailoverTest> {
  const caseNames: readonly string[] = [...new Set(test.cases.flatMap(({ name, id }) => [name, id]))];
  const selectedNames = only?.split(',') ?? caseNames;
  const unknownName = selectedNames.find((name) => !caseNames.includes(name));
  if (unknownName !== undefined)
    throw new UsageError(
      `--only: this test has no '${unknownName}'; it has ${caseNames.join(', ')}`,
      exitCodes.invalid,
    );
  if (report !== undefined) await host.world.disk.makeDirectory(host.resolvePath(report));
  const cases = test.cases.filter(
    ({ name, id }) => selectedNames.includes(name) || selectedNames.includes(id),
  );
  return { ...test, cases, omittedCases: test.cases.filter((testCase) => !cases.includes(testCase)) };
}

export function formatCommandLine(host: CommandHost, args: readonly string[]): string {
  return [invokedCommand(host), ...args.map(shellQuote)].join(' ');
}

export function createProgressPrinter({ world, terminal }: CommandHost): (text: string) => void {
  const startedAtMs = world.clock.monotonicMs();
  return (text) =>
    terminal.progress(`${humanDuration(world.clock.monotonicMs() - startedAtMs).padStart(7)}  ${text}`);
}

/** Prints and saves the report. Returns the exit code. */
export async function publishReport(
  host: CommandHost,
  report: TestReport,
  attachments: Attachments,
  flags: FailoverFlags,
): Promise<number> {
  const { terminal, world } = host;
  for (const line of flags.output === 'json'
    ? [JSON.stringify(report)]
    : reportLines(terminal, report, { isSaved: flags.report !== undefined }))
    terminal.print(line);
  if (report.error !== undefined) terminal.progress(`kubelab: ${report.error}`);
  if (flags.report !== undefined) {
    for (const [name, text] of reportFiles(report, attachments)) {
      const path = host.resolvePath(join(flags.report, name));
      await world.disk
        .makeDirectory(dirname(path))
        .then(() => world.disk.writeFileAtomic(path, text, { mode: 0o644 }))
        .catch(rethrowWithExitCode(exitCodes['setup-failed']));
    }
    terminal.progress(`Report: ${join(flags.report, 'report.html')}`);
  }
  return exitCodes[report.verdict];
}
