import t from 'tap';
import { runSuiteWith } from './suite.js';

t.test('the runtime suite passes with the namespace runtime on crun', (t) => runSuiteWith(t, 'crun'));
