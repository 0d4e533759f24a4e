import t from 'tap';
import { runSuiteWith } from './suite.js';

t.test('the runtime suite passes with the built-in OCI runtime', (t) => runSuiteWith(t, 'built-in'));
