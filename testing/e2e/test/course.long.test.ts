import { runShell, startSimulation } from '@kubelab/tab/testing';
import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { runChapterInTab } from '../src/chapters.js';
import { chapterFiles, mustRunLine, type RunLine, readCourseFile, testExercises } from '../src/course.js';

/** Runs the course's exercises and chapters against the simulated browser cluster, in virtual time. */
const simulation = await startSimulation();
const runCommand: RunLine = (line) => runShell(simulation, line);
const mustSucceed = (line: string) => mustRunLine(runCommand, line);

t.test('each exercise fails its check until its solution is applied', (t) =>
  testExercises(t, runCommand, ({ runsInTab }, index) => runsInTab && (!isBriefRun || index % 2 === 0)),
);

t.test('the chapters link to every exercise', async (t) => {
  const { exercises }: { exercises: { name: string }[] } = JSON.parse(
    await mustSucceed('kubelab exercise list -o json'),
  );
  const allChaptersText = chapterFiles.map(readCourseFile).join('');
  t.strictSame(
    exercises.filter(({ name }) => !allChaptersText.includes(`/exercises/${name}.yaml)`)),
    [],
  );
});

for (const file of ['first-steps.md', 'README.md', ...chapterFiles].filter((name) =>
  readCourseFile(name).includes('```sh'),
))
  t.test(`the commands of ${file} work as documented`, async (t) => {
    await runChapterInTab(t, runCommand, file);
    await mustSucceed('sleep 4');
    t.match(
      await mustSucceed('kubectl get deployments,pods,pvc,networkpolicies'),
      /No resources found/,
      'the chapter leaves no objects behind',
    );
    await mustSucceed('kubelab status');
  });
