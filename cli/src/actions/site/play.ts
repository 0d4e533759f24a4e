import { join } from 'node:path';
import {
  playRepair,
  readExerciseFile,
  readScenarioFile,
  repairsOf,
  type TypeLine,
} from '@kubelab/chaos-engine';
import { UsageError } from '@kubelab/terminal';
import type { Disk } from '@kubelab/world';
import type { CustomFolders } from '../../features/site/site-files.js';
import type { CommandHost } from '../../host/command-host.js';
import { type BuiltSite, withTab } from './tab.adapter.js';

interface Trial {
  readonly title: string;
  readonly runsInTab: boolean;
  /** Only files with `right` or `wrong` must pass. Other solutions may need an interactive editor. */
  readonly mustPass: boolean;
  /** Returns the problem, if there is one. */
  play(type: TypeLine): Promise<string | undefined>;
}

/** Runs a teacher's labs and exercise solutions as a student would, each in a new cluster. */
export async function playCustom(
  { world: { disk }, terminal }: Pick<CommandHost, 'world' | 'terminal'>,
  { exercises, labs }: CustomFolders,
  built: BuiltSite,
): Promise<void> {
  const trials = [
    ...(exercises === undefined ? [] : await exerciseTrials(disk, exercises)),
    ...(labs === undefined ? [] : await labTrials(disk, labs)),
  ];
  let failed = 0;
  for (const { title, runsInTab, mustPass, play } of trials) {
    if (!runsInTab) {
      terminal.print(`skipped ${title}: it does not run in a tab`);
      continue;
    }
    const problem = await withTab(built, play);
    const failure = mustPass ? 'FAILED ' : 'WARNING';
    terminal.print(`${problem === undefined ? 'ok     ' : failure} ${title}`);
    for (const line of problem?.trimEnd().split('\n') ?? []) terminal.print(`        ${line}`);
    if (problem !== undefined && mustPass) failed += 1;
  }
  if (failed > 0)
    throw new UsageError(
      `${failed} of ${trials.length} failed, so nothing was written; use --no-play to publish without testing`,
    );
}

async function exerciseTrials(disk: Disk, folder: string): Promise<Trial[]> {
  const trials: Trial[] = [];
  for (const file of await disk.list(folder)) {
    const name = /^([^.].*)\.ya?ml$/.exec(file)?.[1];
    if (name === undefined) continue;
    const { scenario: exercise } = await readExerciseFile(disk, join(folder, file));
    const repairs = repairsOf(exercise);
    for (const repair of repairs)
      trials.push({
        title: `exercise ${name}, ${repair.title}`,
        runsInTab: exercise.summary.runsInTab,
        mustPass: repairs.length > 1,
        play: async (type) =>
          (await failureOf(type, `kubelab exercise start ${name}`)) ?? playRepair(type, repair),
      });
  }
  return trials;
}

async function labTrials(disk: Disk, folder: string): Promise<Trial[]> {
  const trials: Trial[] = [];
  for (const name of await disk.list(folder)) {
    const path = join(folder, name, 'lab.yaml');
    if (!(await disk.exists(path))) continue;
    const { runsInTab } = (await readScenarioFile(disk, path)).scenario;
    const line = `kubelab scenario run -- '${name.replaceAll("'", "'\\''")}'`;
    trials.push({ title: `lab ${name}`, runsInTab, mustPass: false, play: (type) => failureOf(type, line) });
  }
  return trials;
}

async function failureOf(type: TypeLine, line: string): Promise<string | undefined> {
  const { code, output } = await type(line);
  return code === 0 ? undefined : output;
}
