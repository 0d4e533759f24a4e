import t from 'tap';
import { testExercises } from '../src/course.js';
import { startLearnerShell } from '../src/learner-shell.js';

/**
 * Runs the course's level 1 exercises on a real cluster with a real kubectl. course.long.test.ts runs the
 * same exercises on the simulated browser cluster. Each level has its own file to limit the run time.
 * `runsInTab` marks exercises that also work in the browser; exercises.long.test.ts covers the rest. 17443 is
 * the cluster's port.
 */
const runCommand = await startLearnerShell(t, 17_443);

t.test('each exercise fails its check until its solution is applied', (t) =>
  testExercises(t, runCommand, ({ level, runsInTab }) => level === 1 && runsInTab),
);
