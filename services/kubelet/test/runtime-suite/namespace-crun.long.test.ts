import t from 'tap';
import { runSuiteWith } from './suite.js';

t.test('the namespace runtime with crun', (t) => runSuiteWith(t, 'crun'));
