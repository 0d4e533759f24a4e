import t from 'tap';
import { runSuite } from './suite.js';

t.test('the process runtime', (t) => runSuite(t, 'process'));
