import t from 'tap';
import { runChaptersWithProcesses } from '../src/chapters.js';
import { chapterFiles } from '../src/course.js';

t.test('the chapters on the components', (t) =>
  runChaptersWithProcesses(t, 22_843, chapterFiles.slice(0, 7)),
);
