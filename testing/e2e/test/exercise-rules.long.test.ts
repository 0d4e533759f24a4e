import type { ExerciseList } from '@kubelab/chaos';
import { runShell, startSimulation } from '@kubelab/tab/testing';
import t from 'tap';
import { mustRunLine, type RunLine, readCourseFile, testRepairs } from '../src/course.js';

/**
 * Tests the course's troubleshooting exercises in the simulated browser cluster: alternative solutions,
 * cleanup, permissions and custom exercise files. chaos-0 is the component that sets up and checks exercises.
 * `runsInTab` marks exercises that work in the browser.
 */
const simulation = await startSimulation();
const runCommand: RunLine = (line) => runShell(simulation, line);
const mustSucceed = (line: string) => mustRunLine(runCommand, line);
const options = { timeout: 300_000 };
const [, guideExample = ''] = /```yaml\n(.*?)```/s.exec(readCourseFile('teachers.md')) ?? [];

/** Starts the example exercise from teachers.md, with additional setup steps. */
function startCustomExercise(...steps: readonly string[]) {
  const lines = steps.map((step) => `  - ${step}\n`).join('');
  simulation.cluster.user.files.set('closed.yaml', guideExample.replace('check:', `${lines}check:`));
  return runCommand('kubelab exercise start ./closed.yaml');
}

const { exercises }: ExerciseList = JSON.parse(await mustSucceed('kubelab exercise list -o json'));

for (const { name, runsInTab } of exercises)
  if (runsInTab)
    t.test(`only correct solutions pass exercise ${name}`, options, (t) => testRepairs(t, runCommand, name));

t.test('an exercise can be ended unsolved, which reverts its changes', options, async (t) => {
  const getNodesCommand = "kubectl get nodes -o 'jsonpath={.items[*].spec}{.items[*].metadata.labels}'";
  await mustSucceed('kubelab exercise end && kubectl taint node node-1 mine=yes:PreferNoSchedule');
  const nodesBefore = await mustSucceed(getNodesCommand);
  for (const name of [
    'frozen',
    'first-birthday',
    'ignored-order',
    'undeletable',
    'after-maintenance',
    'unwelcome',
  ])
    await mustSucceed(`kubelab exercise start ${name}`);
  await mustSucceed('kubectl label node node-1 tried=this && kubelab exercise end && kubelab status');
  t.equal(await mustSucceed(getNodesCommand), nodesBefore);
  t.match(await runCommand('kubelab exercise hint'), { code: 1, output: /no exercise is open/ });
});

t.test("a teacher's exercise hides its answers, and survives a restart of chaos-0", options, async (t) => {
  t.match(await startCustomExercise(), { code: 0, output: /Since the holidays/ });
  t.notMatch((await runCommand('kubelab exercise check -o json')).output, /How many|replicas|asks for/);
  t.match(await mustSucceed('kubelab exercise hint'), /Hint 1 of 1: How many/);
  await mustSucceed(
    'kubelab restart chaos-0 && sleep 5 && kubectl -n exercise scale deployment/web --replicas=3',
  );
  t.match(JSON.parse(await mustSucceed('kubelab exercise check --wait 30s -o json')), {
    hintsLeft: 0,
    explanation: /healthy/,
  });
  t.match(await mustSucceed('kubelab exercise list'), /closed .* open,solved/);
});

t.test('a set-up that fails is undone', options, async (t) => {
  t.match(await startCustomExercise('stop: scheduler', 'expect: pods web ready 1'), {
    code: 1,
    output: /could not be set up: line 17/,
  });
  const repairStep = 'patch: { object: deployment/web, merge: { spec: { replicas: 2 } } }';
  t.match(await startCustomExercise(repairStep, 'wait: deployment web runs 2'), {
    code: 1,
    output: /already passes/,
  });
  t.match(await runCommand('kubelab exercise start wrong-terminal'), { code: 1, output: /your own machine/ });
  t.notMatch(await mustSucceed('kubectl get namespaces'), /exercise/);
});

t.test('chaos-0 gets no access to Secrets and Roles', options, async (t) => {
  await mustSucceed('kubelab exercise start forbidden');
  for (const request of [
    'get secrets',
    'create rolebindings',
    'create serviceaccounts',
    'create resourcequotas',
  ])
    t.match(
      (await runCommand(`kubectl -n exercise auth can-i ${request} --as=kubelab:chaos-0`)).output,
      /^no/,
      request,
    );
});

t.test('an exercise does not start if the user has already created its namespace', options, async (t) => {
  await mustSucceed('kubelab exercise end && kubectl create namespace exercise');
  t.match(await startCustomExercise(), { code: 1, output: /"exercise" already exists/ });
  t.match(await mustSucceed('kubectl get namespace exercise'), /Active/);
});
