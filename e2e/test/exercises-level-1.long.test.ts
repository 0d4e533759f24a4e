import t from 'tap';
import { tryExercises } from '../src/course.js';
import { learnerShell } from '../src/learner-shell.js';

/** Repeats course.test.ts with processes and a real kubectl. One file for all levels would take too long. */
await tryExercises(t, await learnerShell(t, 17_443), ({ level, runsInTab }) => level === 1 && runsInTab);
