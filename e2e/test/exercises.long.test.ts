import t from 'tap';
import { isBrief } from '../src/brief.js';
import { testExercises, testRepairs } from '../src/course.js';
import { startLearnerShell } from '../src/learner-shell.js';

/**
 * Runs the exercises that the simulated browser cluster cannot run, on a real cluster. Also runs the exercise
 * "forbidden", whose objects the chaos engine has no permission to create.
 */
const runCommand = await startLearnerShell(t, 28_843);

t.test('each exercise fails its check until its solution is applied', (t) =>
  testExercises(t, runCommand, ({ name, runsInTab }) => !runsInTab || name === 'forbidden'),
);

if (!isBrief)
  t.test('the backup exercise is not solved by recreating the application', (t) =>
    testRepairs(t, runCommand, 'wrong-terminal'),
  );
