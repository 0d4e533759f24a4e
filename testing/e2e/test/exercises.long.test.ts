import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { testExercises, testRepairs } from '../src/course.js';
import { startLearnerShell } from '../src/learner-shell.js';

/**
 * Runs the course exercises that do not work in the browser (`runsInTab` is false) on a real cluster at port
 * 28843. Also runs the exercise "forbidden", because chaos-0, the component that sets up exercises, has no
 * permission to create its objects.
 */
const runCommand = await startLearnerShell(t, 28_843);

t.test('each exercise fails its check until its solution is applied', (t) =>
  testExercises(t, runCommand, ({ name, runsInTab }) => !runsInTab || name === 'forbidden'),
);

if (!isBriefRun)
  t.test('the backup exercise "wrong-terminal" is not solved by recreating the application', (t) =>
    testRepairs(t, runCommand, 'wrong-terminal'),
  );
