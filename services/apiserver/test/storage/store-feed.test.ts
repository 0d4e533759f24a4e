// `StoreFeed` distributes the events of one etcd watch to listeners by key prefix.

import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { StoreFeed } from '../../src/storage/store-feed.js';
import { openMemoryStore } from '../test-store.js';

t.test('the feed forgets a key prefix when its last listener is removed', async (t) => {
  const world = createSimulation({ seed: 1 }).world('a');
  const feed = new StoreFeed(world, openMemoryStore(world), silentTelemetry(world, 'apiserver', 'a').log);
  const createListener = () => ({ reload() {}, onEvent() {}, onRevisionAdvanced() {} });
  // This listener is never removed, so its prefix must be the only one that remains.
  feed.listen('/registry/example.com/kind0/', createListener());
  for (let index = 0; index < 100; index += 1) {
    const listener = createListener();
    feed.listen(`/registry/example.com/kind${index}/`, listener);
    feed.unlisten(`/registry/example.com/kind${index}/`, listener);
  }
  t.equal(feed.prefixCount, 1);
});
