/** Runs the course's commands in the shell of a browser tab or of this machine. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExerciseList, ExerciseSummary } from '@kubelab/chaos';
import { playRepair, readExerciseFile, repairsOf } from '@kubelab/chaos-engine';
import { createRealWorld } from '@kubelab/world';
import type { Test } from 'tap';
import { root } from './cluster.js';
import type { Printed } from './guide-shell.js';

export type TypeLine = (line: string) => Promise<Printed>;

const chapterFolder = join(root, 'docs/course');

export const chapterFiles = readdirSync(chapterFolder).filter((file) => /^\d/.test(file));

export function courseText(file: string): string {
  return readFileSync(join(chapterFolder, file), 'utf8');
}

export async function mustType(type: TypeLine, line: string): Promise<string> {
  const { code, output } = await type(line);
  if (code !== 0) throw new Error(`'${line}' ended with ${code}:\n${output}`);
  return output;
}

async function expectUnsolved(t: Test, type: TypeLine, message: string): Promise<void> {
  t.match(await type('kubelab exercise check'), { code: 1, output: /not yet/ }, message);
}

/** Tries each chosen exercise in one cluster. `t` must be a subtest: tap tears down an idle root test. */
export async function tryExercises(
  t: Test,
  type: TypeLine,
  isChosen: (exercise: ExerciseSummary, index: number) => boolean,
): Promise<void> {
  const { exercises, invalid }: ExerciseList = JSON.parse(
    await mustType(type, 'kubelab exercise list -o json'),
  );
  t.same(invalid, []);
  t.ok(exercises.some(isChosen));
  for (const { name, topic } of exercises.filter(isChosen))
    await t.test(name, (t) => tryExercise(t, type, name, topic === 'Pods' ? 15 : 2));
  await mustType(type, 'kubelab exercise end');
  t.notMatch(await mustType(type, 'kubectl get namespaces'), /exercise/);
}

/** The symptom must not go away by itself within `idleSeconds`. Probes and restarts need a while. */
async function tryExercise(t: Test, type: TypeLine, name: string, idleSeconds: number): Promise<void> {
  await mustType(type, `kubelab exercise start ${name}`);
  await mustType(type, `sleep ${idleSeconds}`);
  await expectUnsolved(t, type, 'the check fails at first');
  const { solution }: { solution: string[] } = JSON.parse(
    await mustType(type, 'kubelab exercise solve -o json'),
  );
  for (const line of solution) await mustType(type, line);
  t.match(
    await mustType(type, 'kubelab exercise check --wait 90s'),
    /Solved/,
    'the check passes after the solution',
  );
  if (!(await mustType(type, 'kubectl -n exercise get deployments -o name')).includes('/')) return;
  // All other goals are reached by now, so only the missing workload can fail the check.
  await mustType(type, 'kubectl -n exercise scale deployment --all --replicas=0');
  await expectUnsolved(t, type, 'scaling to zero is no repair');
  await mustType(type, 'kubectl -n exercise delete deployment --all');
  await expectUnsolved(t, type, 'deleting the workload is no repair');
}

/** Tries an exercise's repairs other than its solution, including wrong ones, each from a fresh start. */
export async function tryRepairs(t: Test, type: TypeLine, name: string): Promise<void> {
  const { disk } = createRealWorld({ host: 'test' });
  const { scenario } = await readExerciseFile(disk, join(root, `examples/exercises/${name}.yaml`));
  t.ok(scenario.repairs.wrong.length > 0, 'it has a wrong repair');
  for (const repair of repairsOf(scenario).slice(1)) {
    await mustType(type, `kubelab exercise start ${name}`);
    t.equal(await playRepair(type, repair), undefined, repair.title);
  }
  await mustType(type, 'kubelab exercise end');
}
