/** Tests the course's troubleshooting exercises, either in the in-browser terminal or in a local shell. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExerciseList, ExerciseSummary } from '@kubelab/chaos';
import { readExerciseFile, repairsOf, verifyRepair } from '@kubelab/chaos-engine';
import { createRealWorld } from '@kubelab/world';
import type { Test } from 'tap';
import { root } from './cluster.js';
import type { CommandOutput } from './guide-shell.js';

/** Runs one shell command line, as a learner would type it. */
export type RunLine = (line: string) => Promise<CommandOutput>;

const chapterFolder = join(root, 'docs/course');

export const chapterFiles = readdirSync(chapterFolder).filter((file) => /^\d/.test(file));

export function readCourseFile(file: string): string {
  return readFileSync(join(chapterFolder, file), 'utf8');
}

export async function mustRunLine(runLine: RunLine, line: string): Promise<string> {
  const { code, output } = await runLine(line);
  if (code !== 0) throw new Error(`'${line}' ended with ${code}:\n${output}`);
  return output;
}

async function expectUnsolved(t: Test, runLine: RunLine, message: string): Promise<void> {
  t.match(await runLine('kubelab exercise check'), { code: 1, output: /not yet/ }, message);
}

/**
 * Starts and solves each chosen exercise in one cluster. `t` must be a subtest: tap tears down an idle root
 * test.
 */
export async function testExercises(
  t: Test,
  runLine: RunLine,
  isChosen: (exercise: ExerciseSummary, index: number) => boolean,
): Promise<void> {
  const { exercises, invalid }: ExerciseList = JSON.parse(
    await mustRunLine(runLine, 'kubelab exercise list -o json'),
  );
  t.strictSame(invalid, []);
  t.ok(exercises.some(isChosen));
  for (const { name, topic } of exercises.filter(isChosen))
    await t.test(name, (t) => testExercise(t, runLine, name, topic === 'Pods' ? 15 : 2));
  await mustRunLine(runLine, 'kubelab exercise end');
  t.notMatch(await mustRunLine(runLine, 'kubectl get namespaces'), /exercise/);
}

/**
 * First waits for `idleSeconds`, to check that probes or restarts do not solve the exercise without the
 * learner.
 */
async function testExercise(t: Test, runLine: RunLine, name: string, idleSeconds: number): Promise<void> {
  await mustRunLine(runLine, `kubelab exercise start ${name}`);
  await mustRunLine(runLine, `sleep ${idleSeconds}`);
  await expectUnsolved(t, runLine, 'the check fails at first');
  const { solution }: { solution: string[] } = JSON.parse(
    await mustRunLine(runLine, 'kubelab exercise solve -o json'),
  );
  for (const line of solution) await mustRunLine(runLine, line);
  t.match(
    await mustRunLine(runLine, 'kubelab exercise check --wait 90s'),
    /Solved/,
    'the check passes after the solution',
  );
  if (!(await mustRunLine(runLine, 'kubectl -n exercise get deployments -o name')).includes('/')) return;
  // All other goals are reached by now, so only the missing workload can fail the check.
  await mustRunLine(runLine, 'kubectl -n exercise scale deployment --all --replicas=0');
  await expectUnsolved(t, runLine, 'scaling to zero is no repair');
  await mustRunLine(runLine, 'kubectl -n exercise delete deployment --all');
  await expectUnsolved(t, runLine, 'deleting the workload is no repair');
}

/**
 * Checks the alternative fixes that an exercise lists, both correct and wrong. The exercise is restarted for
 * each fix.
 */
export async function testRepairs(t: Test, runLine: RunLine, name: string): Promise<void> {
  const { disk } = createRealWorld({ host: 'test' });
  const { scenario } = await readExerciseFile(disk, join(root, `examples/exercises/${name}.yaml`));
  t.ok(scenario.repairs.wrong.length > 0, 'the exercise lists at least one wrong fix');
  // Skips the first entry, the exercise's own solution, which `testExercises` covers.
  for (const repair of repairsOf(scenario).slice(1)) {
    await mustRunLine(runLine, `kubelab exercise start ${name}`);
    t.equal(await verifyRepair(runLine, repair), undefined, repair.title);
  }
  await mustRunLine(runLine, 'kubelab exercise end');
}
