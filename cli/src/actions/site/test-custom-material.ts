import { join } from 'node:path';
import {
  type RunInShell,
  readExerciseFile,
  readScenarioFile,
  repairsOf,
  verifyRepair,
} from '@kubelab/chaos-engine';
import { UsageError } from '@kubelab/terminal';
import type { Disk } from '@kubelab/world';
import type { CustomFolders } from '../../features/site/site-files.js';
import type { CommandHost } from '../../host/command-host.js';
import { type BuiltSite, withSimulatedTab } from './tab.adapter.js';

/** One test of the user's teaching material: a lab, or one way to repair an exercise. */
interface MaterialTest {
  readonly title: string;
  readonly runsInTab: boolean;
  /**
   * Whether a failure is an error instead of a warning. True only for exercises that list test repairs in
   * their `right` or `wrong` fields, because other solutions may need an interactive editor.
   */
  readonly mustPass: boolean;
  /** Returns the problem, if there is one. */
  run(runCommand: RunInShell): Promise<string | undefined>;
}

/**
 * Tests custom labs and exercises before `kubelab site` publishes them as a static website. Each runs in a
 * new simulated cluster, as it would in a student's browser tab.
 */
export async function testCustomMaterial(
  { world: { disk }, terminal }: Pick<CommandHost, 'world' | 'terminal'>,
  { exercises, labs }: CustomFolders,
  builtSite: BuiltSite,
): Promise<void> {
  const tests = [
    ...(exercises === undefined ? [] : await loadExerciseTests(disk, exercises)),
    ...(labs === undefined ? [] : await loadLabTests(disk, labs)),
  ];
  let failureCount = 0;
  for (const { title, runsInTab, mustPass, run } of tests) {
    if (!runsInTab) {
      terminal.print(`skipped ${title}: it does not run in a tab`);
      continue;
    }
    const problem = await withSimulatedTab(builtSite, run);
    const failureLabel = mustPass ? 'FAILED ' : 'WARNING';
    terminal.print(`${problem === undefined ? 'ok     ' : failureLabel} ${title}`);
    for (const line of problem?.trimEnd().split('\n') ?? []) terminal.print(`        ${line}`);
    if (problem !== undefined && mustPass) failureCount += 1;
  }
  if (failureCount > 0)
    throw new UsageError(
      `${failureCount} of ${tests.length} failed, so nothing was written; use --no-play to publish without testing`,
    );
}

async function loadExerciseTests(disk: Disk, folder: string): Promise<MaterialTest[]> {
  const tests: MaterialTest[] = [];
  for (const file of await disk.list(folder)) {
    const name = /^([^.].*)\.ya?ml$/.exec(file)?.[1];
    if (name === undefined) continue;
    const { scenario: exercise } = await readExerciseFile(disk, join(folder, file));
    const repairs = repairsOf(exercise);
    for (const repair of repairs)
      tests.push({
        title: `exercise ${name}, ${repair.title}`,
        runsInTab: exercise.summary.runsInTab,
        mustPass: repairs.length > 1,
        run: async (runCommand) =>
          (await runForFailureOutput(runCommand, `kubelab exercise start ${name}`)) ??
          verifyRepair(runCommand, repair),
      });
  }
  return tests;
}

async function loadLabTests(disk: Disk, folder: string): Promise<MaterialTest[]> {
  const tests: MaterialTest[] = [];
  for (const name of await disk.list(folder)) {
    const path = join(folder, name, 'lab.yaml');
    if (!(await disk.exists(path))) continue;
    const { runsInTab } = (await readScenarioFile(disk, path)).scenario;
    const command = `kubelab scenario run -- '${name.replaceAll("'", "'\\''")}'`;
    tests.push({
      title: `lab ${name}`,
      runsInTab,
      mustPass: false,
      run: (runCommand) => runForFailureOutput(runCommand, command),
    });
  }
  return tests;
}

async function runForFailureOutput(runCommand: RunInShell, command: string): Promise<string | undefined> {
  const { code, output } = await runCommand(command);
  return code === 0 ? undefined : output;
}
