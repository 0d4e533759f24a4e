import t from 'tap';
import { runChaptersWithProcesses } from '../src/chapters.js';
import { chapterFiles } from '../src/course.js';

t.test('the chapters on applications and failover', (t) =>
  runChaptersWithProcesses(t, 23_843, chapterFiles.slice(7)),
);
