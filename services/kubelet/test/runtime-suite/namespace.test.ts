import t from 'tap';
import { runSuiteWith } from './suite.js';

t.test('the namespace runtime with the built-in OCI runtime', (t) => runSuiteWith(t, 'built-in'));
