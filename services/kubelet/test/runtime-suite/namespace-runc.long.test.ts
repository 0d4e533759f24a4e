import t from 'tap';
import { runSuiteWith } from './suite.js';

t.test('the namespace runtime with runc', (t) => runSuiteWith(t, 'runc'));
