import t from 'tap';
import { runSuite } from './suite.js';

t.test('the runtime suite passes with the process runtime', (t) => runSuite(t, 'process'));
