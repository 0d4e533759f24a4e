import { runInNewContext } from 'node:vm';
import { collectGarbage } from '@kubelab/world/garbage-collector';
import t from 'tap';
import { createGcTrigger } from '../src/large-message-gc.js';

t.test('each MiB of large received messages triggers a garbage collection', async (t) => {
  let collectionCount = 0;
  const onMessage = createGcTrigger(() => {
    collectionCount += 1;
  });
  for (let n = 0; n < 1_000; n += 1) {
    onMessage({ method: 'store.txn', direction: 'receive', bytes: 3_000 });
    onMessage({ method: 'store.txn', direction: 'send', bytes: 100_000 });
    onMessage({ method: 'store.txn', direction: 'receive', bytes: Number.NaN });
  }
  t.equal(collectionCount, 0);
  for (let n = 0; n < 32; n += 1) onMessage({ method: 'store.txn', direction: 'receive', bytes: 2 ** 17 });
  t.equal(collectionCount, 4);
  onMessage({ method: 'kubelet.exec', direction: 'send', bytes: 2 ** 21 });
  t.equal(collectionCount, 5, 'relayed data also counts when it is sent');
});

t.test('collectGarbage frees unreachable objects, and does not leave gc() exposed', async (t) => {
  const garbage = new WeakRef({});
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage('minor');
  collectGarbage('major');
  t.equal(garbage.deref(), undefined);
  t.equal(runInNewContext('typeof gc'), 'undefined');
});
