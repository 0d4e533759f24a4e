// Injects each deliberate etcd bug of src/planted/store-bugs.ts and checks that the simulation detects it.

import t from 'tap';
import { isStoreBug, storeBugs } from '../src/planted/store-bugs.js';
import { assertBugDetected } from './catch-planted.js';

for (const bug of Object.keys(storeBugs).filter(isStoreBug))
  t.test(`the planted bug ${bug} is caught`, (t) => assertBugDetected(t, bug));
