import t from 'tap';
import { runNamespaceSuite } from './suite.js';

t.test('the runtime suite passes with the namespace runtime on crun', (t) => runNamespaceSuite(t, 'crun'));
