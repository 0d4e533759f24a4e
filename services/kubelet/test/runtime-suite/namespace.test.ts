import t from 'tap';
import { runNamespaceSuite } from './suite.js';

t.test('the runtime suite passes with the built-in OCI runtime', (t) => runNamespaceSuite(t, 'built-in'));
