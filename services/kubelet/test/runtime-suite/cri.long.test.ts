import t from 'tap';
import { missingForContainerd } from './containerd.js';
import { runSuite } from './suite.js';

t.test('containerd, by the Container Runtime Interface', async (t) => {
  const missing = missingForContainerd();
  const isRequired = process.env.KUBELAB_REQUIRE_NAMESPACES === '1';
  if (missing.length > 0)
    t.notOk(isRequired, `not tested on this machine, which lacks: ${missing.join(', ')}`);
  else await runSuite(t, 'cri');
});
