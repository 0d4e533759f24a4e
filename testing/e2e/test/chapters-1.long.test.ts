// Runs the first seven course chapters against a cluster on port 22843. chapters-2.long.test.ts runs the
// rest.

import t from 'tap';
import { runChaptersWithProcesses } from '../src/chapters.js';
import { chapterFiles } from '../src/course.js';

t.test('the commands in the course chapters about components work', (t) =>
  runChaptersWithProcesses(t, 22_843, chapterFiles.slice(0, 7)),
);
