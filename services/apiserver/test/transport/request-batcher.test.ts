import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { RequestBatcher } from '../../src/request/request-batcher.js';

const { timers } = createRealWorld({ host: 'test' });

t.test('requests of one event loop turn run in batches of eight, all within that turn', async (t) => {
  const batcher = new RequestBatcher(timers);
  const steps: string[] = [];
  // Each request has two steps, "a" and "b". Requests in one batch all run "a" before any of them runs "b".
  const runRequest = async () => {
    await batcher.join();
    steps.push('a');
    await Promise.resolve();
    steps.push('b');
  };
  for (let n = 0; n < 10; n += 1) void runRequest();
  await new Promise((resolve) => setImmediate(resolve));
  t.equal(steps.join(''), `${'a'.repeat(8)}${'b'.repeat(8)}aabb`);
  const laterRequest = runRequest();
  await Promise.resolve();
  t.equal(steps.length, 20, 'a later request does not join a batch that has already started');
  await laterRequest;
  t.equal(steps.length, 22);
});
