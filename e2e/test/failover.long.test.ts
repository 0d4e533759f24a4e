// One row of the web example. `npm run e2e -- failover` runs all examples completely.
import { missingFor } from '@kubelab/kubelet';
import { createRealWorld } from '@kubelab/world';
import { skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { checkExample } from '../src/failover.js';

const missing = await missingFor(createRealWorld({ host: 'test' }), [
  process.getuid?.() === 0 ? 'rights' : 'user-namespace',
]);
skipFileIf(missing.length > 0 ? `needs ${missing.join('; ')}` : undefined);

for (const name of ['web/naive', 'web/hardened']) {
  t.test(name, { timeout: 300_000 }, (t) => checkExample(t, name, 'pod-deletion'));
}
