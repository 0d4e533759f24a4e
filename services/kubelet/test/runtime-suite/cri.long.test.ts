import t from 'tap';
import { missingContainerdPrerequisites } from './containerd.js';
import { runSuite } from './suite.js';

t.test('the runtime suite passes with containerd through CRI', async (t) => {
  const missing = missingContainerdPrerequisites();
  if (missing.length > 0) t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
  else await runSuite(t, 'cri');
});
