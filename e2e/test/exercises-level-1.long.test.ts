import t from 'tap';
import { tryExercises } from '../src/course.js';
import { learnerShell } from '../src/learner-shell.js';

/**
 * Repeats course.long.test.ts with processes and a real kubectl. One file for all levels would take too long.
 */
const runCommand = await learnerShell(t, 17_443);

t.test('each exercise fails its check until its solution is applied', (t) =>
  tryExercises(t, runCommand, ({ level, runsInTab }) => level === 1 && runsInTab),
);
