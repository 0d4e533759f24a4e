import t from 'tap';
import { missingForContainerd } from './containerd.js';
import { runSuite } from './suite.js';

t.test('containerd, by the Container Runtime Interface', async (t) => {
  const missing = missingForContainerd();
  if (missing.length > 0) t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
  else await runSuite(t, 'cri');
});
