// Runs the course chapters from the eighth onward against a cluster on port 23843. chapters-1.long.test.ts
// runs the first seven.

import t from 'tap';
import { runChaptersWithProcesses } from '../src/chapters.js';
import { chapterFiles } from '../src/course.js';

t.test('the commands in the course chapters about applications and failover work', (t) =>
  runChaptersWithProcesses(t, 23_843, chapterFiles.slice(7)),
);
